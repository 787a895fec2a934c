---
- name: Show the hosts that would be switched off
  ansible.builtin.debug:
    msg: close for VMs, shut down, and wait until the BMC reports off
  changed_when: true
