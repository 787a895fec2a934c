---
- name: Check that the settings have taken effect, before other hosts are rebooted
  kvmops.datacenter.kvm_host:
    kernel: "{{ host_onboarding_kernel }}"
    uri: "{{ host_onboarding_uri | default(omit) }}"
  register: __host_onboarding_after_reboot
  failed_when: __host_onboarding_after_reboot is failed or __host_onboarding_after_reboot.restart_required | length > 0
  any_errors_fatal: true
  tags: [configuration]
