---
- name: Reboot the host
  ansible.builtin.reboot:
    # Waits until libvirt and the storage have started.
    test_command: systemctl is-system-running --wait | grep -E 'running|degraded'
  # Others must not stop as well.
  any_errors_fatal: true
