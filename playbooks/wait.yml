---
# Waits until the guests of the running VMs in kvm_vms have started. VMs without a network interface are skipped.
- name: Wait for guests
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Check the control node
      ansible.builtin.import_tasks: tasks/check_ansible.yml

    - name: Read the VMs
      kvmops.datacenter.kvm_vm_info:
        addresses: false
        uri: "{{ kvm_uri | default(omit) }}"
      register: kvm_wait_result

    - name: Wait for the guests
      kvmops.datacenter.kvm_fleet:
        vms: >-
          {%- set vms = [] -%}
          {%- set names = kvm_vms | default([]) | map(attribute='name') -%}
          {%- for vm in kvm_wait_result.vms if vm.name in names and vm.state == 'running' and vm.nics -%}
          {%- set _ = vms.append({'name': vm.name}) -%}
          {%- endfor -%}
          {{ vms }}
        must_exist: "{{ kvm_wait_result.vms | map(attribute='name') }}"
        defaults:
          state: running
          wait_for: "{{ kvm_wait_for | default('ssh') }}"
          timeout: "{{ kvm_wait_timeout | default(300) }}"
        uri: "{{ kvm_uri | default(omit) }}"
