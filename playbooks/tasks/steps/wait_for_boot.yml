---
- name: Wait until the hosts answer
  ansible.builtin.wait_for_connection:
    timeout: "{{ kvm_power_timeout | default(900) }}"

- name: Wait until libvirt and the storage have started
  ansible.builtin.command:
    argv: [timeout, "{{ kvm_power_timeout | default(900) }}", systemctl, is-system-running, --wait]
  register: __kvm_boot
  changed_when: false
  # Early in the boot, systemctl cannot reach systemd.
  until: __kvm_boot.stdout != '' or __kvm_boot.rc == 124
  retries: 10
  failed_when: __kvm_boot.stdout not in ['running', 'degraded']
