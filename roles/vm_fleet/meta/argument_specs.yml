---
argument_specs:
  main:
    short_description: Manage a fleet of VMs on the hosts of a cluster
    description:
      - Creates, updates, and deletes a list of VMs, and distributes them over the hosts of a cluster.
      - Existing VMs stay on their host. New VMs are created on the host that C(vm_fleet_policy) chooses, or on C(host) if it is set.
      - All hosts plan their changes before any VM is changed. The start order applies across hosts.
    version_added: 1.0.0
    author:
      - KVM Ops
    options:
      vm_fleet_name:
        description:
          - Name of the fleet. It is stored in the metadata of each VM, and the inventory plugin creates a group for it.
          - Inventory variable C(kvm_fleet_name).
        type: str
      vm_fleet_defaults:
        description:
          - Default options for all VMs, with the options of M(kvmops.datacenter.kvm_vm).
          - Invalid options are rejected on all hosts before any VM is changed.
          - Inventory variable C(kvm_vm_defaults).
        type: dict
        default: {}
      vm_fleet_vms:
        description:
          - List of VMs, with the options of M(kvmops.datacenter.kvm_vm). Set C(host) to create a VM on a certain host.
          - Invalid options are rejected on all hosts before any VM is changed.
          - Inventory variable C(kvm_vms).
        type: list
        elements: dict
        default: []
      vm_fleet_select:
        description:
          - Only manage these of the listed VMs, such as V(web01), V(web*), V(tag_web), or V(on_h1). No VM is purged then.
          - Inventory variable C(kvm_select).
        type: raw
      vm_fleet_vm_pools:
        description:
          - Pools of identical VMs, each with C(name), C(size), and the options of M(kvmops.datacenter.kvm_vm) for its VMs.
          - Further options are C(prestarted), C(max_per_user), and C(stateful), see P(kvmops.datacenter.pool_vms#filter).
          - Inventory variable C(kvm_vm_pools).
        type: list
        elements: dict
        default: []
      vm_fleet_assign:
        description: Users who get VMs of a pool.
        type: dict
        default: {}
        options:
          pool:
            description: Name of the pool.
            type: str
          users:
            description: Names of the users. They are stored as owners of the VMs.
            type: list
            elements: str
          number:
            description: Number of VMs of each user. C(0) returns the VMs to the pool. The default is C(1).
            type: int
      vm_fleet_batch_size:
        description:
          - Number of VMs to restart at the same time, or a percentage such as C(25%), if a change requires a restart.
          - Each batch must be healthy before the next one. If a VM fails, the run stops.
          - With C(0), there are no batches. Such changes wait for the next boot, unless the VM has C(apply) set to
            C(restart), or is a desktop without a user.
          - Inventory variable C(kvm_batch_size).
        type: str
        default: '0'
      vm_fleet_surge:
        description:
          - Number of temporary VMs that replace the VMs being restarted in batches. They are copies of the first of these VMs, with new disks,
            and are deleted at the end.
          - Inventory variable C(kvm_surge).
        type: int
        default: 0
      vm_fleet_purge:
        description:
          - Delete VMs of the fleet C(vm_fleet_name) that are not in C(vm_fleet_vms) from the hosts of this run. Their disks are kept unless
            C(vm_fleet_defaults) contains C(remove_disks).
          - Requires C(vm_fleet_name). VMs of other fleets, templates, pools, and networks are not deleted.
          - Inventory variable C(kvm_purge).
        type: bool
        default: false
      vm_fleet_purge_all:
        description:
          - Allow a purge to delete all VMs of the fleet on the hosts of this run, for example with an empty list.
          - Inventory variable C(kvm_purge_all).
        type: bool
        default: false
      vm_fleet_purge_limit:
        description:
          - Maximum percentage of the fleet's VMs on the hosts of this run that a purge can delete. If it would delete more, the run fails
            before any VM is changed. One VM can always be deleted, unless it is the last one.
          - Ignored if C(vm_fleet_purge_all) is set.
          - Inventory variable C(kvm_purge_limit).
        type: int
        default: 50
      vm_fleet_mac_range:
        description:
          - First and last MAC address for new NICs, such as V(52:54:00:10:00:00-52:54:00:10:ff:ff).
          - If empty, addresses begin with C(52:54:00).
          - Inventory variable C(kvm_mac_range).
        type: str
        default: ''
      vm_fleet_cpu_model:
        description:
          - CPU of new VMs that set none. V(baseline) is the best one that all hosts of the cluster have.
          - Or the name of a model, such as V(EPYC-Rome). If empty, each VM gets the CPU of its host.
          - Inventory variable C(kvm_cpu_model).
        type: str
        default: ''
      vm_fleet_parallel:
        description:
          - Number of VMs that are changed at the same time on each host.
          - Inventory variable C(kvm_parallel).
        type: int
        default: 4
      vm_fleet_policy:
        description:
          - The policy that chooses hosts, as a name or with the parameters of O(kvmops.datacenter.kvm_placement#module:policy).
          - Without it, the load is kept even, and a VM that fits on no host overbooks one.
          - Inventory variable C(kvm_policy).
        type: raw
      vm_fleet_affinity:
        description:
          - Rules that keep VMs together, apart, or on certain hosts, as in O(kvmops.datacenter.kvm_placement#module:affinity).
          - Inventory variable C(kvm_affinity).
        type: list
        elements: dict
        default: []
      vm_fleet_quotas:
        description:
          - Limits for the VMs of a project or an owner on all hosts, as in O(kvmops.datacenter.kvm_placement#module:quotas).
          - A run that would exceed one fails before any VM is changed.
          - Inventory variable C(kvm_quotas).
        type: list
        elements: dict
        default: []
      vm_fleet_hosts:
        description:
          - Inventory names of all hosts of the cluster. The default is the hosts of the play.
          - If some of them are not reachable or are excluded by C(--limit), VMs that may be on these hosts are skipped.
        type: list
        elements: str
      vm_fleet_trash_days:
        description:
          - Days that deleted images stay in the trash of their pool. V(0) deletes them at once.
          - Inventory variable C(kvm_trash_days).
        type: int
        default: 3
      vm_fleet_uri:
        description:
          - libvirt URI on each host. The default is C(qemu:///system).
          - Inventory variable C(kvm_uri).
        type: str
      vm_fleet_assume_present:
        description:
          - Pools and templates that earlier tasks of the same run would create. With these, check mode shows the same plan as the real run.
            Without them, the properties of missing pools and templates are unknown.
          - Ignored outside check mode.
        type: dict
        default: {}
        options:
          networks:
            description: Deprecated and ignored. Check mode assumes that missing networks exist.
            type: list
            elements: str
          pools:
            description: Pools to treat as active and empty, in the format of the variable C(storage_pools) of the role C(storage).
            type: list
            elements: dict
          templates:
            description: Templates to treat as existing, in the format of the results of M(kvmops.datacenter.kvm_template).
            type: list
            elements: dict
