---
argument_specs:
  main:
    short_description: Give users rights on their VMs
    description:
      - Turns on the polkit driver of libvirt, and writes rules with the grants and the VMs of the whole cluster.
    version_added: 1.0.0
    author:
      - KVM Ops
    options:
      access_control_grants:
        description:
          - List of grants, each with a C(level), C(users) or C(groups), and C(vms). C(false) removes the access control.
          - Inventory variable C(kvm_access).
        type: raw
        default: []
      access_control_readers:
        description:
          - Accounts of services that can read all objects of libvirt, such as that of the libvirt exporter.
          - Inventory variable C(kvm_access_readers).
        type: list
        elements: str
        default: [prometheus]
      access_control_close_displays:
        description:
          - Close the TCP ports of VNC and SPICE to local users who are no administrators.
          - Inventory variable C(kvm_access_close_displays).
        type: bool
        default: true
      access_control_peer_uri:
        description:
          - libvirt URI under which the other hosts reach this host. The role refuses TLS and TCP.
        type: str
      access_control_hosts:
        description: Inventory names of all hosts of the cluster. The default is the hosts of the play.
        type: list
        elements: str
      access_control_uri:
        description:
          - libvirt URI on each host. Only C(qemu:///system) is supported.
          - Inventory variable C(kvm_uri).
        type: str
