---
- name: Reboot the evacuated host
  tags: [configuration]
  any_errors_fatal: true
  block:
    - name: Read the evacuated host
      kvmops.datacenter.kvm_host_info:
        uri: "{{ host_onboarding_uri | default(omit) }}"
      register: __host_onboarding_evacuated

    - name: Check that no VM runs on the host
      ansible.builtin.assert:
        that: __host_onboarding_evacuated.host.vms.running + __host_onboarding_evacuated.host.vms.paused == 0
        fail_msg: >-
          {{ inventory_hostname }} is in maintenance, but is not rebooted, because VMs with the strategy 'leave' still run on it. Stop
          them, and run the play again.
        quiet: true

    - name: Reboot the host
      ansible.builtin.reboot:
        reboot_timeout: 1800
        # Waits until libvirt and the storage have started.
        test_command: systemctl is-system-running --wait | grep -E 'running|degraded'
