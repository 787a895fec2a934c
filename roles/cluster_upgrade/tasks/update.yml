---
- name: Update the evacuated host
  any_errors_fatal: true
  module_defaults:
    kvmops.datacenter._host_update:
      uri: "{{ cluster_upgrade_uri | default(omit) }}"
  block:
    - name: Check that the cluster can do without the host
      kvmops.datacenter._read:
        planner: _jobs/upgrade.py:QUORUM
        values: {is_updated: false}
      when: __cluster_upgrade_turn.may_stop and not ansible_check_mode

    - name: Update the packages
      kvmops.datacenter._host_update:
        phase: update
        packages: "{{ __cluster_upgrade_turn.packages }}"
        reboot: "{{ cluster_upgrade_reboot }}"
      register: __cluster_upgrade_updated

    - name: Reboot if needed
      ansible.builtin.include_tasks: reboot.yml
      when: __cluster_upgrade_updated.reboots and not ansible_check_mode

    - name: Delete the record of the reboot
      kvmops.datacenter._host_update:
        phase: watch
      delegate_to: "{{ __cluster_upgrade_turn.witness }}"
      when: (__cluster_upgrade_updated.reboots or __cluster_upgrade_turn.is_watched) and not ansible_check_mode

    - name: Verify the host
      kvmops.datacenter._host_update:
        phase: verify
        skip: "{{ cluster_upgrade_skip_checks }}"
        command: "{{ cluster_upgrade_verify_command }}"
        timeout: "{{ cluster_upgrade_timeout }}"
      when: not ansible_check_mode
