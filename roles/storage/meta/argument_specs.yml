---
argument_specs:
  main:
    short_description: Manage the storage pools of a cluster
    description:
      - Creates and updates the storage pools of all hosts of a cluster. One host creates shared pools before the other hosts.
      - Checks that all hosts see the same content in shared pools. The first host writes a probe volume to each shared pool, and all hosts
        look for it. The role fails on hosts that do not have the storage of the first host.
      - In check mode, the content of writable shared pools is not compared.
    version_added: 1.0.0
    author:
      - KVM Ops
    options:
      storage_pools:
        description:
          - List of storage pools, with the options of M(kvmops.datacenter.kvm_pool), and the options C(shared), C(read_only), and C(role).
          - C(shared) - all hosts of the cluster see the same content in the pool.
          - C(read_only) - the hosts do not write to the shared pool. Only the names of its volumes are compared.
          - C(role) - purpose of the pool, one of C(images), C(templates), C(iso), and C(backup). If several pools have the same role, the
            first one is used. Roles are not stored on the hosts.
          - Inventory variable C(kvm_pools).
        type: list
        elements: dict
        default: []
      storage_hosts:
        description: Inventory names of all hosts of the cluster. The default is the hosts of the play.
        type: list
        elements: str
      storage_check:
        description:
          - Compare shared pools between the hosts.
          - Inventory variable C(kvm_check_storage).
        type: bool
        default: true
      storage_check_timeout:
        description: Maximum number of seconds until a host must see the probe volume of the first host.
        type: int
        default: 60
      storage_lock_pool:
        description:
          - Name of the pool in O(storage_pools) that stores disk locks. If set, libvirt does not start a VM if a VM on another host has one
            of its disks open for writing.
          - The pool must be shared and writable, have a target, and be of type C(dir), C(fs), or C(netfs).
          - VMs that were started before have no lock until they are migrated or started again.
          - Inventory variable C(kvm_lock_pool).
        type: str
        default: ""
      storage_uri:
        description:
          - libvirt URI on each host. The default is C(qemu:///system).
          - Inventory variable C(kvm_uri).
        type: str
