---
argument_specs:
  main:
    short_description: Take a KVM host out of service, and return it
    description:
      - Migrates all VMs of a host to other hosts of the cluster, and keeps the host empty until it returns to service.
      - Before anything is changed, all VMs are checked. VMs that cannot be migrated are listed with the reasons.
      - The state is stored on the host, so that any control node can return it to service.
    version_added: 1.0.0
    author:
      - KVM Ops
    options:
      host_maintenance_host:
        description:
          - Inventory name of the host to take out of service or to return.
          - Inventory variable C(kvm_maintenance_host).
        type: str
        required: true
      host_maintenance_state:
        description:
          - With C(maintenance), the host is evacuated. VMs cannot be created or started there.
          - With C(active), the host returns to service. VMs that were shut down are started again.
          - Inventory variable C(kvm_maintenance_state).
        type: str
        choices: [maintenance, active]
        default: maintenance
      host_maintenance_strategy:
        description:
          - What to do with VMs that cannot be migrated.
          - With C(fail), the run fails before anything is changed.
          - With C(shut_down), they are shut down, and started again when the host returns to service.
          - With C(leave), they stay on the host as they are.
          - VMs that cannot return stay on their current host, unless the strategy is C(fail).
          - Inventory variable C(kvm_maintenance_strategy).
        type: str
        choices: [fail, shut_down, leave]
        default: fail
      host_maintenance_strategies:
        description:
          - Strategies of individual VMs, by VM name, instead of C(host_maintenance_strategy).
          - Inventory variable C(kvm_maintenance_strategies).
        type: dict
        default: {}
      host_maintenance_return_vms:
        description:
          - Migrate the VMs back when the host returns to service.
          - Inventory variable C(kvm_return_vms).
        type: bool
        default: true
      host_maintenance_timeout:
        description:
          - Maximum time in seconds for a guest to shut down.
          - Inventory variable C(kvm_shutdown_timeout).
        type: int
        default: 300
      host_maintenance_force:
        description:
          - Power off a VM if its guest does not shut down in time.
          - Inventory variable C(kvm_force_shutdown).
        type: bool
        default: false
      host_maintenance_migration:
        description:
          - Options of M(kvmops.datacenter.kvm_migrate) for all migrations, such as C(encryption), C(policy), and C(bandwidth).
          - Inventory variable C(kvm_migration_options).
        type: dict
        default: {}
      host_maintenance_policy:
        description:
          - The policy that chooses hosts, as a name or with the parameters of O(kvmops.datacenter.kvm_placement#module:policy).
          - Without it, the load is kept even, and a VM that fits on no host overbooks one.
          - Inventory variable C(kvm_policy).
        type: raw
      host_maintenance_affinity:
        description:
          - Rules that keep VMs together, apart, or on certain hosts, as in O(kvmops.datacenter.kvm_placement#module:affinity).
          - Inventory variable C(kvm_affinity).
        type: list
        elements: dict
        default: []
      host_maintenance_hosts:
        description: Inventory names of all hosts of the cluster. The default is the hosts of the play.
        type: list
        elements: str
      host_maintenance_trash_days:
        description:
          - Days that deleted images stay in the trash of their pool. V(0) deletes them at once.
          - Inventory variable C(kvm_trash_days).
        type: int
        default: 3
      host_maintenance_uri:
        description:
          - libvirt URI on each host. The default is C(qemu:///system).
          - Inventory variable C(kvm_uri).
        type: str
  migrate:
    short_description: Migrate VMs to the best of some hosts
    description:
      - Migrates VMs to other hosts of the cluster. VMs that are already on one of the destinations stay there.
    version_added: 1.0.0
    author:
      - KVM Ops
    options:
      host_maintenance_vms:
        description:
          - Names of the VMs, as a list or as text with commas.
          - Inventory variable C(kvm_migrate_vms).
        type: list
        elements: str
        required: true
      host_maintenance_destinations:
        description:
          - Inventory names of the possible destinations, as a list or as text with commas.
          - Inventory variable C(kvm_migrate_destination).
        type: list
        elements: str
        required: true
      host_maintenance_migration:
        description:
          - Options of M(kvmops.datacenter.kvm_migrate) for all migrations, such as C(encryption), C(policy), and C(bandwidth).
          - Inventory variable C(kvm_migration_options).
        type: dict
        default: {}
      host_maintenance_policy:
        description:
          - The policy that chooses hosts, as a name or with the parameters of O(kvmops.datacenter.kvm_placement#module:policy).
          - Without it, the load is kept even, and a VM that fits on no host overbooks one.
          - Inventory variable C(kvm_policy).
        type: raw
      host_maintenance_affinity:
        description:
          - Rules that keep VMs together, apart, or on certain hosts, as in O(kvmops.datacenter.kvm_placement#module:affinity).
          - Inventory variable C(kvm_affinity).
        type: list
        elements: dict
        default: []
      host_maintenance_hosts:
        description: Inventory names of all hosts of the cluster. The default is the hosts of the play.
        type: list
        elements: str
      host_maintenance_trash_days:
        description:
          - Days that deleted images stay in the trash of their pool. V(0) deletes them at once.
          - Inventory variable C(kvm_trash_days).
        type: int
        default: 3
      host_maintenance_uri:
        description:
          - libvirt URI on each host. The default is C(qemu:///system).
          - Inventory variable C(kvm_uri).
        type: str
