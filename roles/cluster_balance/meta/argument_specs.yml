---
argument_specs:
  main:
    short_description: Balance the load of KVM hosts
    description:
      - Measures the load, and migrates VMs to repair rules of affinity, to relieve hosts, and to follow the policy.
      - Explains each move, also in check mode. No move overloads a host or breaks a hard rule.
      - While a host is short of memory, it shrinks running VMs within their C(memory_min). A later run returns the memory.
    version_added: 1.0.0
    author:
      - KVM Ops
    options:
      cluster_balance_period:
        description:
          - Seconds for which the CPU load is measured. With V(0), each vCPU counts as 10 % busy.
          - Inventory variable C(kvm_balance_period).
        type: int
        default: 30
      cluster_balance_max_moves:
        description:
          - Maximum number of migrations in a cluster in one run. V(0) is no limit.
          - Inventory variable C(kvm_balance_max_moves).
        type: int
        default: 0
      cluster_balance_min_free:
        description:
          - Available memory of a host, as a size or a percentage, below which its VMs are shrunk. V(0%) returns all memory.
          - Inventory variable C(kvm_balance_min_free).
        type: str
        default: 10%
      cluster_balance_select:
        description:
          - Only move and shrink these VMs, such as V(web01), V(web*), V(tag_web), or V(on_h1).
          - Inventory variable C(kvm_select).
        type: raw
      cluster_balance_vms:
        description:
          - List of VMs, as for the role C(vm_fleet). One with C(host) only moves to that host.
          - Inventory variable C(kvm_vms).
        type: list
        elements: dict
        default: []
      cluster_balance_migration:
        description:
          - Options of M(kvmops.datacenter.kvm_migrate) for all migrations, such as C(encryption), C(policy), and C(bandwidth).
          - Inventory variable C(kvm_migration_options).
        type: dict
        default: {}
      cluster_balance_policy:
        description:
          - The policy that chooses hosts, as a name or with the parameters of O(kvmops.datacenter.kvm_placement#module:policy).
          - Without it, the load is kept even, and a VM that fits on no host overbooks one.
          - Inventory variable C(kvm_policy).
        type: raw
      cluster_balance_affinity:
        description:
          - Rules that keep VMs together, apart, or on certain hosts, as in O(kvmops.datacenter.kvm_placement#module:affinity).
          - Inventory variable C(kvm_affinity).
        type: list
        elements: dict
        default: []
      cluster_balance_hosts:
        description: Inventory names of all hosts of the cluster. The default is the hosts of the play.
        type: list
        elements: str
      cluster_balance_trash_days:
        description:
          - Days that deleted images stay in the trash of their pool. V(0) deletes them at once.
          - Inventory variable C(kvm_trash_days).
        type: int
        default: 3
      cluster_balance_uri:
        description:
          - libvirt URI on each host. The default is C(qemu:///system).
          - Inventory variable C(kvm_uri).
        type: str
