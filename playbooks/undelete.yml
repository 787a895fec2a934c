---
# Restores deleted VMs from the trash (kvm_select), or lists them. docs/never-deleted.md describes the variables.
- name: Restore deleted VMs
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Check the control node
      ansible.builtin.import_tasks: tasks/check_ansible.yml

    - name: Read the trash
      kvmops.datacenter.kvm_trash:
        uri: "{{ kvm_uri | default(omit) }}"
      register: __undelete_trash

    - name: Read the VMs
      kvmops.datacenter.kvm_vm_info:
        addresses: false
        uri: "{{ kvm_uri | default(omit) }}"
      register: __undelete_info

    - name: Collect what each host has
      ansible.builtin.set_fact:
        __undelete_found:
          cluster: "{{ kvm_cluster | default('kvm_hosts') }}"
          trash: "{{ __undelete_trash }}"
          info: "{{ __undelete_info }}"

    - name: Choose the VMs and their hosts
      ansible.builtin.set_fact:
        __undelete_plan: >-
          {{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__undelete_found')))
             | kvmops.datacenter._plan_undelete(kvm_select | default([])) }}
      run_once: true

    - name: Check the selection
      ansible.builtin.fail:
        msg: "{{ __undelete_plan.error }}"
      when: __undelete_plan.error is defined
      run_once: true

    - name: Show hosts that were not read
      ansible.builtin.debug:
        msg: >-
          Not read: {{ __undelete_silent | join(', ') }}. VMs in the trash of their own pools cannot be restored now, and VMs
          that they have are not compared with the restored ones.
      vars:
        __undelete_silent: "{{ groups.kvm_hosts | reject('in', ansible_play_hosts) }}"
      when: __undelete_silent | length > 0
      run_once: true

    # All hosts plan before any host is changed.
    - name: Check that the VMs can be restored
      kvmops.datacenter.kvm_trash: &restore
        names: "{{ __undelete_plan.restore[inventory_hostname] }}"
        state: restored
        force: "{{ kvm_undelete_force | default(false) }}"
        uri: "{{ kvm_uri | default(omit) }}"
      check_mode: true
      diff: false
      changed_when: false
      any_errors_fatal: true
      when: __undelete_plan.restore[inventory_hostname] | length > 0 and not ansible_check_mode

    # One host at a time, because VMs of several hosts can need the same template from the trash.
    - name: Restore the VMs
      kvmops.datacenter.kvm_trash: *restore
      throttle: 1
      any_errors_fatal: true
      when: __undelete_plan.restore[inventory_hostname] | length > 0

    - name: Show the VMs
      ansible.builtin.debug:
        msg: "{{ __undelete_plan.lines }}"
      run_once: true
