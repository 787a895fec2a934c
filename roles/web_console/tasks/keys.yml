---
- name: Create the key of the web console
  kvmops.datacenter._web_console:
    state: prepared
    name: "{{ inventory_hostname }}"
    address: "{{ __web_console_part.address }}"
    port: "{{ web_console_port }}"
    uri: "{{ web_console_uri | default(omit) }}"
  register: __web_console_keys

- name: Plan the certificates
  kvmops.datacenter._plan:
    planner: _jobs/web_console.py:CERTIFICATES
    step: "{{ __kvm_step }}"
    results: {keys: __web_console_keys}
  run_once: true
  register: __web_console_next

- name: Apply the plan for the certificates
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __web_console_next.steps[inventory_hostname] }}"
