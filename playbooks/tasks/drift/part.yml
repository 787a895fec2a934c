---
- name: Compare a part, and continue after its errors
  block:
    - name: Include the part
      ansible.builtin.include_tasks: "{{ __kvm_drift_part.file | default('../site/' ~ __kvm_drift_part ~ '.yml') }}"
      vars:
        __kvm_planner: "{{ __kvm_drift_part.planner }}"
  rescue:
    - name: Record that the part was not compared
      kvmops.datacenter._drift:
        phase: failed
        part: "{{ __kvm_drift_part.name | default(__kvm_drift_part) }}"

    # With any_errors_fatal, a host is rescued without an error of its own, and would find this one again.
    - name: Forget the error
      ansible.builtin.set_fact:
        ansible_failed_result: {}
