---
argument_specs:
  main:
    short_description: Manage a high availability cluster
    description:
      - Creates or adopts a cluster of Corosync and Pacemaker, tests its fence devices, and adds and removes hosts while VMs run.
    version_added: 1.0.0
    author:
      - KVM Ops
    options:
      ha_watchdog_hosts:
        description: Inventory names of all hosts of the cluster. The default is the hosts of the play.
        type: list
        elements: str
      ha_watchdog_state:
        description:
          - For each host. C(absent) removes it from the cluster. C(lost) does so without connecting to it.
          - Inventory variable C(kvm_ha_state).
        type: str
        choices: [present, absent, lost]
        default: present
      ha_watchdog_name:
        description: Name of a new cluster. An existing cluster keeps its name.
        type: str
        default: kvm_hosts
      ha_watchdog_profile:
        description:
          - Defaults of the timeouts, C(cautious) or C(fast).
          - Inventory variable C(kvm_ha_profile).
        type: str
        choices: [cautious, fast]
        default: cautious
      ha_watchdog_timeouts:
        description:
          - Timeouts in seconds that replace computed ones, as in the option C(timeouts) of M(kvmops.datacenter.kvm_ha_cluster).
          - Inventory variable C(kvm_ha_timeouts).
        type: dict
        default: {}
      ha_watchdog_addresses:
        description:
          - For each host, its IP addresses for one or two links. The default is the address that Ansible uses.
          - Inventory variable C(kvm_ha_addresses).
        type: list
        elements: str
        default: []
      ha_watchdog_fence_devices:
        description:
          - For each host, the devices that fence it, with C(agent), C(options), C(secrets), and C(level).
          - Inventory variable C(kvm_ha_fence_devices).
        type: list
        elements: dict
        default: []
      ha_watchdog_without_fencing:
        description:
          - Accept hosts that cannot be fenced.
          - Inventory variable C(kvm_ha_without_fencing).
        type: bool
        default: false
      ha_watchdog_watchdog:
        description:
          - For each host, its watchdog. C(auto), C(none), C(ipmi), C(softdog), or a device.
          - Inventory variable C(kvm_ha_watchdog).
        type: str
        default: auto
      ha_watchdog_sbd:
        description:
          - Use sbd as the last level of fencing. Otherwise, systemd uses the watchdog.
          - Inventory variable C(kvm_ha_sbd).
        type: bool
        default: false
      ha_watchdog_sbd_disks:
        description:
          - Up to three shared disks for sbd.
          - Inventory variable C(kvm_ha_sbd_disks).
        type: list
        elements: str
        default: []
      ha_watchdog_quorum_device:
        description:
          - Inventory name of a machine outside the cluster that gets a vote. An empty string removes it. If not set, it is not changed.
          - Inventory variable C(kvm_ha_quorum_device).
        type: str
      ha_watchdog_placement:
        description:
          - The property C(placement-strategy) of Pacemaker. C(default) ignores the memory of hosts.
          - Inventory variable C(kvm_ha_placement).
        type: str
        choices: [balanced, utilization, minimal, default]
        default: balanced
      ha_watchdog_reserved_memory:
        description:
          - Memory of the host in MiB that the cluster does not assign to VMs.
          - Inventory variable C(kvm_ha_reserved_memory).
        type: int
        default: 512
      ha_watchdog_maintenance:
        description:
          - Whether the cluster leaves all VMs as they are, even after a failure. If not set, this is not changed.
          - Inventory variable C(kvm_ha_maintenance).
        # ansible-core 2.18 rejects 'omit' for the type bool. The module checks the value.
        type: raw
      ha_watchdog_uri:
        description:
          - libvirt URI on each host. Only the default, C(qemu:///system), is accepted.
          - Inventory variable C(kvm_uri).
        type: str
