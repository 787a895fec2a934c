---
host_onboarding_hosts: "{{ ansible_play_hosts_all }}"
host_onboarding_profile: standard
host_onboarding_extra_packages: []
host_onboarding_pools: []
host_onboarding_allow_emulation: false
host_onboarding_skip_checks: []
host_onboarding_settings: {}
host_onboarding_guest_shutdown: {}
host_onboarding_kernel: {}
host_onboarding_allow_reboot: false
host_onboarding_firewall: true
host_onboarding_management_addresses: []
host_onboarding_migration_address: ""
host_onboarding_migration_ports: "49152-49215"
host_onboarding_certificates: true
host_onboarding_certificate_days: 365
host_onboarding_renew_days: 90
host_onboarding_ca_host: localhost
host_onboarding_ca_directory: "~/.local/share/kvmops/ca/kvm_hosts"
host_onboarding_ca_generation: 1
host_onboarding_retire_host: ""
host_onboarding_retire_unreachable: false
