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

# The commands must stay as they are. YAML output would wrap the items of a list, and JSON output has no line breaks in a text.
- name: Show the consoles
  ansible.builtin.debug:
    msg: "{{ __kvm_consoles.lines | join('\n') if __kvm_format == 'yaml' else __kvm_consoles.lines }}"
  vars:
    __kvm_format: "{{ lookup('ansible.builtin.config', 'result_format', plugin_type='callback', plugin_name='default', errors='ignore') }}"
