---
- name: Reboot the hosts one after the other
  ansible.builtin.reboot:
    # Waits until libvirt and the storage have started.
    test_command: systemctl is-system-running --wait | grep -E 'running|degraded'
  delegate_to: "{{ item }}"
  loop: "{{ kvm_power_selected_hosts }}"
  loop_control:
    # Others must not stop as well.
    break_when: kvm_power_reboot is failed or kvm_power_reboot is unreachable
  register: kvm_power_reboot
  run_once: true
