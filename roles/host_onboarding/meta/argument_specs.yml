---
argument_specs:
  main:
    short_description: Turn Linux machines into the KVM hosts of a cluster
    description:
      - Checks all hosts, installs libvirt and QEMU, and configures libvirt, the firewall, the kernel, and monitoring.
      - Exchanges SSH keys and TLS certificates for live migration between the hosts, and renews the certificates.
      - VMs that already exist keep running.
    version_added: 1.0.0
    author:
      - KVM Ops
    options:
      host_onboarding_hosts:
        description:
          - Inventory names of all hosts of the cluster. The default is the hosts of the play.
        type: list
        elements: str
      host_onboarding_profile:
        description:
          - Set of packages, C(minimal) for a small host, or C(standard).
          - Inventory variable C(kvm_host_profile).
        type: str
        choices: [minimal, standard]
        default: standard
      host_onboarding_extra_packages:
        description:
          - Names of other packages to install.
          - Inventory variable C(kvm_extra_packages).
        type: list
        elements: str
        default: []
      host_onboarding_pools:
        description:
          - Storage pools of the host. The role installs their packages, and prepares SELinux for them.
          - Inventory variable C(kvm_pools).
        type: list
        elements: dict
        default: []
      host_onboarding_allow_emulation:
        description:
          - Accept hosts without KVM. Their VMs are emulated, and very slow.
          - Inventory variable C(kvm_allow_emulation).
        type: bool
        default: false
      host_onboarding_skip_checks:
        description:
          - Names of preflight checks to skip.
          - Inventory variable C(kvm_skip_checks).
        type: list
        elements: str
        default: []
      host_onboarding_settings:
        description:
          - Settings of libvirt by name, below the keys C(libvirtd), C(qemu), and C(virtlogd).
          - See O(kvmops.datacenter.kvm_host#module:settings).
          - Inventory variable C(kvm_libvirt_settings).
        type: dict
        default: {}
      host_onboarding_guest_shutdown:
        description:
          - Behavior of guests when the host shuts down, with C(action), C(timeout), C(parallel), and C(restart).
          - See O(kvmops.datacenter.kvm_host#module:guest_shutdown).
          - Inventory variable C(kvm_guest_shutdown).
        type: dict
        default: {}
      host_onboarding_hooks:
        description:
          - Scripts that run when VMs start, stop, or migrate, with C(name), C(events), C(script), and C(timeout). An empty list deletes all.
          - See O(kvmops.datacenter.kvm_host#module:hooks).
          - Inventory variable C(kvm_hooks).
        type: list
        elements: dict
      host_onboarding_kernel:
        description:
          - Hugepages, IOMMU, nested virtualization, KSM, swappiness, sysctl, and tuned profile or CPU governor.
          - See O(kvmops.datacenter.kvm_host#module:kernel).
          - Inventory variable C(kvm_kernel_settings).
        type: dict
        default: {}
      host_onboarding_allow_reboot:
        description:
          - Evacuate and reboot hosts one after the other if kernel settings require it.
          - Inventory variable C(kvm_allow_reboot).
        type: bool
        default: false
      # ansible-core 2.18 rejects 'omit' for the type bool. The modules check these two values.
      host_onboarding_exporters:
        description:
          - Whether to run the Prometheus exporters. If not set, the profile C(standard) runs them on Debian and Ubuntu.
          - Inventory variable C(kvm_exporters).
        type: raw
      host_onboarding_cockpit:
        description:
          - Whether to run the web interface Cockpit with its Machines page.
          - Inventory variable C(kvm_cockpit).
        type: raw
      host_onboarding_firewall:
        description:
          - Restrict the management and migration ports to the hosts of the cluster. C(false) deletes these rules.
          - Inventory variable C(kvm_firewall).
        type: bool
        default: true
      host_onboarding_management_addresses:
        description:
          - IP addresses or networks that can also reach the exporters, Cockpit, and the TLS port of libvirt.
          - Inventory variable C(kvm_management_addresses).
        type: list
        elements: str
        default: []
      host_onboarding_migration_address:
        description:
          - Address or name of this host in the migration network.
          - Inventory variable C(kvm_migration_address).
        type: str
        default: ""
      host_onboarding_migration_ports:
        description:
          - Migration ports for the firewall. Change it if C(qemu.conf) has another range.
          - Inventory variable C(kvm_migration_ports).
        type: str
        default: "49152-49215"
      host_onboarding_ha_addresses:
        description: Addresses of the other hosts for Corosync. If set, the firewall allows its ports for these and for the hosts of the cluster.
        type: list
        elements: str
      host_onboarding_certificates:
        description:
          - Manage the TLS certificates and the TLS socket of libvirt. Set it to C(false) to use your own certificates.
          - Inventory variable C(kvm_migration_certificates).
        type: bool
        default: true
      host_onboarding_certificate_days:
        description:
          - Number of days for which a certificate is valid.
          - Inventory variable C(kvm_certificate_days).
        type: int
        default: 365
      host_onboarding_renew_days:
        description:
          - Renew a certificate if it expires in less than this number of days.
          - Inventory variable C(kvm_renew_days).
        type: int
        default: 90
      host_onboarding_ca_host:
        description:
          - Machine that has the certificate authority. The default is the control node.
          - Inventory variable C(kvm_ca_host).
        type: str
        default: localhost
      host_onboarding_ca_directory:
        description: Directory of the certificate authority on that machine.
        type: str
        default: "~/.local/share/kvmops/ca/kvm_hosts"
      host_onboarding_ca_generation:
        description:
          - Number of the certificate authority. Increase it to replace the authority.
          - Inventory variable C(kvm_ca_generation).
        type: int
        default: 1
      host_onboarding_retire_host:
        description: Evacuate this host, and revoke its access to the others. The play ends for this host and for other clusters.
        type: str
        default: ""
      host_onboarding_retire_unreachable:
        description: Do not connect to the retired host, because it has failed.
        type: bool
        default: false
      host_onboarding_uri:
        description:
          - libvirt URI on each host. Only C(qemu:///system) is supported.
          - Inventory variable C(kvm_uri).
        type: str
