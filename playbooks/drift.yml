---
# Lists what differs from the inventory, and fails if anything does. Changes no host. See docs/drift.md.
- name: Compare the datacenter with the inventory
  hosts: kvm_hosts
  gather_facts: false
  check_mode: true
  vars_files: [vars/roles.json, vars/derived.yml]
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    # If no host answers, the play ends early. The file must not keep the result of an earlier run then.
    - name: Replace the earlier result with an incomplete one
      kvmops.datacenter._drift:
        phase: "{{ item }}"
      loop: [begin, result]
      run_once: true

    - name: Compare
      ansible.builtin.import_tasks: tasks/drift/compare.yml

    - name: Collect the differences
      kvmops.datacenter._drift:
        phase: result
      run_once: true
      register: __kvm_drift_result

    - name: Drift
      ansible.builtin.debug:
        msg: "{{ __kvm_drift_result.output }}"
      run_once: true

    - name: Fail unless everything is as in the inventory
      ansible.builtin.fail:
        msg: "{{ __kvm_drift_result.verdict }}"
      run_once: true
      when: __kvm_drift_result.status != 'clean'
