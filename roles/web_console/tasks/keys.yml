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
    planner: web_console.plan_certificates
    step: "{{ __kvm_step }}"
    results: {keys: __web_console_keys}
  run_once: true
  register: __web_console_next

- name: Apply the plan for the certificates
  ansible.builtin.include_tasks: "{{ __web_console_next_step.file }}"
  loop: "{{ __web_console_next.steps[inventory_hostname] }}"
  loop_control:
    loop_var: __web_console_next_step
    label: "{{ __web_console_next_step.name }}"
  vars:
    __kvm_step: "{{ __web_console_next_step }}"
