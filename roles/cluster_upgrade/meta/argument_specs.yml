---
argument_specs:
  main:
    short_description: Update the packages of KVM hosts, one host after the other
    description:
      - Each host with updates is evacuated, updated, rebooted if needed, verified, and returned to service.
      - The run stops at the first failure. The next run continues there.
      - The variables of the role C(host_maintenance), such as its strategies, apply to the evacuations.
    version_added: 1.0.0
    author:
      - KVM Ops
    options:
      cluster_upgrade_only:
        description:
          - Names or patterns of the hosts to update, instead of all. The others still take VMs.
          - Inventory variable C(kvm_only_hosts).
        type: list
        elements: str
        default: []
      cluster_upgrade_packages:
        description:
          - Names or patterns of the packages to update, instead of all.
          - Inventory variable C(kvm_upgrade_packages).
        type: list
        elements: str
        default: []
      cluster_upgrade_reboot:
        description:
          - When to reboot a host, C(if_needed), C(always) after an update, or C(never).
          - Inventory variable C(kvm_upgrade_reboot).
        type: str
        choices: [if_needed, always, never]
        default: if_needed
      cluster_upgrade_refresh:
        description:
          - Download the lists of packages first, also in check mode.
          - Inventory variable C(kvm_upgrade_refresh).
        type: bool
        default: true
      cluster_upgrade_verify_command:
        description:
          - Shell command that must succeed on an updated host before it reboots, and before its VMs return. It is repeated until the timeout.
          - Inventory variable C(kvm_upgrade_verify_command).
        type: str
        default: ""
      cluster_upgrade_timeout:
        description:
          - Maximum time in seconds for a reboot, and for a verification.
          - Inventory variable C(kvm_upgrade_timeout).
        type: int
        default: 1800
      cluster_upgrade_skip_checks:
        description:
          - Names of preflight checks to skip.
          - Inventory variable C(kvm_skip_checks).
        type: list
        elements: str
        default: []
      cluster_upgrade_hosts:
        description: Inventory names of all hosts of the cluster. The default is the hosts of the play.
        type: list
        elements: str
      cluster_upgrade_uri:
        description:
          - libvirt URI on each host. The default is C(qemu:///system).
          - Inventory variable C(kvm_uri).
        type: str
