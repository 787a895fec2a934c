---
- name: Prove that the BMC can start the host
  any_errors_fatal: true
  block:
    - name: Switch the host on, as a trial
      kvmops.datacenter._host_power:
        phase: switch_on
        _devices_of: ["{{ __kvm_step.host }}"]
      when: inventory_hostname == __kvm_step.witness

    - name: Wait for the host
      ansible.builtin.import_tasks: ../steps/wait_for_boot.yml
      when: inventory_hostname == __kvm_step.host

    - name: Note that the trial has succeeded
      kvmops.datacenter._host_power:
        phase: proven
        _devices_of: ["{{ __kvm_step.host }}"]
      when: inventory_hostname == __kvm_step.host
