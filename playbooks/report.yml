---
# Shows hosts, networks, storage pools, and VMs with their addresses. Changes nothing.
- name: Report the state of the datacenter
  hosts: "{{ kvm_only_hosts | default('kvm_hosts') }}"
  gather_facts: false
  tasks:
    - name: Check the control node
      ansible.builtin.import_tasks: tasks/check_ansible.yml

    - name: Read the hosts
      kvmops.datacenter.kvm_host_info:
        uri: "{{ kvm_uri | default(omit) }}"
      register: kvm_report_host

    - name: Read the VMs
      kvmops.datacenter.kvm_vm_info:
        uri: "{{ kvm_uri | default(omit) }}"
      register: kvm_report_vms

    - name: Show the report
      ansible.builtin.debug:
        msg: "{{ kvm_report_text if kvm_report_format == 'yaml' else kvm_report_text.splitlines() }}"
      when: inventory_hostname == ansible_play_hosts[0]
      vars:
        kvm_report_text: "{{ lookup('ansible.builtin.template', 'report.txt.j2') }}"
        # Multi-line text is readable in YAML output, but a single line in JSON output, where a list of lines is readable.
        kvm_report_format: >-
          {{ lookup('ansible.builtin.config', 'result_format', plugin_type='callback', plugin_name='default') }}
