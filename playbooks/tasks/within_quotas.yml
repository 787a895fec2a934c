---
# The end of a joint step that has checked the quotas.
- name: Show the use of the quotas
  ansible.builtin.debug:
    msg: "{{ __kvm_quotas.hosts[inventory_hostname].lines }}"
  run_once: true

- name: Apply the plan within the quotas
  ansible.builtin.import_tasks: steps.yml
  vars:
    __kvm_steps: "{{ __kvm_plan.inner_steps[inventory_hostname] }}"

# Another run can have taken the same room.
- name: Count again
  when: __kvm_quotas.hosts[inventory_hostname].grown | length > 0
  block:
    - name: Read the use after the changes
      kvmops.datacenter.kvm_trash:
        names: []
        usage: true
        uri: "{{ kvm_uri | default(omit) }}"
      check_mode: true
      register: __kvm_recount

    - name: Check the quotas again
      kvmops.datacenter._plan:
        planner: _cluster/quotas.py:RECOUNT
        results: {preview: __kvm_recount}
        step: {grown: "{{ __kvm_quotas.hosts[inventory_hostname].grown }}"}
      run_once: true
      register: __kvm_excess

    - name: Warn about exceeded quotas
      ansible.builtin.debug:
        msg: "{{ __kvm_excess.hosts[inventory_hostname].lines }}"
      run_once: true
      when: __kvm_excess.hosts[inventory_hostname].lines | length > 0
