---
argument_specs:
  main:
    short_description: Manage the networks of a cluster
    description:
      - Creates the bonds, VLANs, bridges, and tunnels of the logical networks on all hosts, and the libvirt networks above them.
      - Hosts are changed in batches. A host rolls back a change after which it is unreachable, and the remaining hosts are not changed.
      - Verifies links, VLANs, and MTUs between the hosts. In check mode, this is skipped if the interfaces of a host would change.
    version_added: 1.0.0
    author:
      - KVM Ops
    options:
      cluster_networking_networks:
        description:
          - List of logical networks, see the option C(networks) of M(kvmops.datacenter.kvm_host_network).
          - Inventory variable C(kvm_cluster_networks).
        type: list
        elements: dict
        default: []
      cluster_networking_uplinks:
        description:
          - List of bonds and bridges to create, see the option C(uplinks) of M(kvmops.datacenter.kvm_host_network).
          - Inventory variable C(kvm_uplinks).
        type: list
        elements: dict
        default: []
      cluster_networking_virtual_networks:
        description:
          - List of other libvirt networks, such as NAT, with the options of M(kvmops.datacenter.kvm_network).
          - Inventory variable C(kvm_networks).
        type: list
        elements: dict
        default: []
      cluster_networking_security_groups:
        description:
          - List of security groups, with the options of M(kvmops.datacenter.kvm_security_group).
          - Inventory variable C(kvm_security_groups).
        type: list
        elements: dict
        default: []
      cluster_networking_batch_size:
        description:
          - Number of hosts whose interfaces are changed at the same time.
          - Inventory variable C(kvm_network_batch_size).
        type: int
        default: 1
      cluster_networking_rollback_timeout:
        description:
          - Time in seconds after which a host rolls back a change that the control node has not confirmed.
          - Inventory variable C(kvm_network_rollback_timeout).
        type: int
        default: 120
      cluster_networking_check:
        description:
          - Verify the logical networks between the hosts with packets.
          - Inventory variable C(kvm_check_networks).
        type: bool
        default: true
      cluster_networking_check_timeout:
        description:
          - Time in seconds for which the verification repeats tests that fail.
          - Inventory variable C(kvm_network_check_timeout).
        type: int
        default: 60
      cluster_networking_diagram:
        description:
          - File on the control node for a Mermaid diagram of hosts, interfaces, networks, and VMs.
          - Inventory variable C(kvm_network_diagram).
        type: str
        default: ""
      cluster_networking_hosts:
        description: Inventory names of all hosts of the cluster. The default is the hosts of the play.
        type: list
        elements: str
      cluster_networking_uri:
        description:
          - libvirt URI on each host. The default is C(qemu:///system).
          - Inventory variable C(kvm_uri).
        type: str
