---
- name: Write the files
  ansible.builtin.copy:
    content: "{{ item.text }}"
    dest: "{{ item.path }}"
    mode: "{{ item.mode }}"
    backup: "{{ item.backup }}"
  loop: "{{ __kvm_plan.hosts[inventory_hostname].files }}"
  loop_control:
    label: "{{ item.path }}"
  delegate_to: localhost
  vars:
    ansible_become: false
