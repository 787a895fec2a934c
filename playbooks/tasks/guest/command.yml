---
# The last task fails instead, so that the output of all guests is shown first.
- name: Run the command
  kvmops.datacenter.kvm_guest:
    names: "{{ __kvm_plan.hosts[inventory_hostname].names }}"
    command: "{{ kvm_guest_command }}"
    output_encoding: "{{ kvm_guest_encoding | default(omit, true) }}"
    timeout: "{{ kvm_guest_timeout | default(omit, true) }}"
    uri: "{{ kvm_uri | default(omit) }}"
  register: __kvm_answers
  when: __kvm_plan.hosts[inventory_hostname].names | length > 0
  failed_when: false

- name: Collect the answers
  kvmops.datacenter._plan:
    planner: _jobs/guest.py:ANSWERS
    results: {answers: __kvm_answers}
    step: {name: answers}
  run_once: true
  register: __kvm_guests

- name: Output
  ansible.builtin.debug:
    msg: "{{ __kvm_guests.hosts[inventory_hostname].lines }}"
  run_once: true

- name: Keep the answers for AWX and for JSON
  ansible.builtin.set_stats:
    data: {kvm_guest: "{{ __kvm_guests.hosts[inventory_hostname].vms }}"}
  run_once: true

- name: Report the guests that have failed
  ansible.builtin.fail:
    msg: "{{ __kvm_answers.msg }}"
  when: __kvm_answers.msg is defined
