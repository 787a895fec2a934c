---
# A host that does not answer stays in the play until the end, so that the report is also written if none answers.
- name: Read the hosts
  kvmops.datacenter._read:
    planner: _jobs/report/reader.py:OVERVIEW
  register: __kvm_report_overview

- name: Choose the details
  kvmops.datacenter._report:
    phase: ask
  run_once: true
  register: __kvm_report_plan

- name: Read the history, the screens, and the records of silent hosts
  kvmops.datacenter._read:
    planner: _jobs/report/reader.py:DETAILS
    values: "{{ __kvm_report_plan.questions[inventory_hostname] }}"
  when: inventory_hostname in __kvm_report_plan.questions
  register: __kvm_report_details

- name: Write the report
  kvmops.datacenter._report:
    phase: write
  run_once: true
  register: __kvm_report

- name: Show the report
  ansible.builtin.debug:
    msg: "{{ __kvm_report.lines }}"
  run_once: true

- name: Report the files that were not written
  ansible.builtin.fail:
    msg: "{{ __kvm_report.problem }}"
  when: __kvm_report.problem != ''
  run_once: true

- name: Report the hosts that have not answered
  kvmops.datacenter._report:
    phase: leave
  when: __kvm_report_overview.silent is defined
