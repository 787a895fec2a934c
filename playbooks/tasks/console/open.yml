---
- name: Create the links and the files
  kvmops.datacenter.kvm_console:
    names: "{{ __kvm_plan.hosts[inventory_hostname].names }}"
    link: "{{ __kvm_plan.hosts[inventory_hostname].link }}"
    valid_for: "{{ __kvm_plan.hosts[inventory_hostname].valid_for }}"
    screenshot: "{{ __kvm_plan.hosts[inventory_hostname].screenshot }}"
    dest: "{{ __kvm_plan.hosts[inventory_hostname].dest }}"
    uri: "{{ kvm_uri | default(omit) }}"
  register: __kvm_consoles

- name: Show the consoles
  ansible.builtin.debug:
    msg: "{{ __kvm_consoles.lines }}"
