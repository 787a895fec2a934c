---
# Applies the roles in kvm_guest_roles to the running guests that the inventory plugin has found.
- name: Configure guests
  hosts: "{{ [kvm_select | default(kvm_only_guests) | default('all')] | flatten | join(',') }},&kvm_guests,&state_running"
  gather_facts: false
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Refuse an empty selection, which is a pattern for all guests
      ansible.builtin.fail:
        msg: kvm_select is empty; name guests, or remove it to configure all of them. Nothing was changed.
      run_once: true
      when: kvm_select is defined and [kvm_select] | flatten | join | replace(',', '') | trim == ''
      tags: [always]

    - name: Gather the facts of guests with roles
      ansible.builtin.gather_facts:
      when: kvm_guest_roles | default([]) | length > 0

    - name: Apply the roles
      ansible.builtin.include_role:
        name: "{{ kvm_configure_role }}"
      loop: "{{ kvm_guest_roles | default([]) }}"
      loop_control:
        loop_var: kvm_configure_role
