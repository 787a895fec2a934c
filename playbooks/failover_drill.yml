---
# Causes a real failure, and reports the recovery. docs/drill.md describes the variables.
- name: Run a failover drill
  hosts: kvm_hosts
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Check the cluster and its fence devices
      kvmops.datacenter.kvm_ha_drill:
        phase: prepare
        <<: &drill
          failure: "{{ kvm_drill_failure | default(omit) }}"
          vm: "{{ kvm_drill_vm | default(omit, true) }}"
          host: "{{ kvm_drill_host | default(omit, true) }}"
          interfaces: "{{ [kvm_drill_interfaces | default([])] | flatten | join(',') | split(',') | map('trim') | select }}"
          duration: "{{ kvm_drill_duration | default(omit) }}"
          windows: "{{ kvm_drill_windows | default(omit) }}"
          force: "{{ kvm_drill_force | default(omit) }}"
          timeout: "{{ kvm_drill_timeout | default(omit) }}"
        uri: "{{ kvm_uri | default(omit) }}"
      register: __drill_prepared

    - name: Require all hosts of the cluster
      ansible.builtin.assert:
        that: ansible_play_hosts | length == __drill_prepared.nodes | length
        fail_msg: The drill needs all hosts of one cluster; set --limit to the group of the cluster.
        quiet: true

    - name: Continue on a host that does not fail
      when: __drill_prepared.observer
      block:
        - name: Cause the failure, and watch the recovery
          kvmops.datacenter.kvm_ha_drill:
            <<: *drill
            phase: run
            uri: "{{ kvm_uri | default(omit) }}"
          register: __drill

        - name: Show the report
          ansible.builtin.debug:
            msg: "{{ (__drill.report | default('The drill would ' ~ __drill.summary ~ '.')).splitlines() }}"

        - name: Write the report
          ansible.builtin.copy:
            content: "{{ __drill.report }}"
            dest: "{{ kvm_drill_report | default(now(fmt='failover-drill-%Y%m%d-%H%M%S.md')) | expanduser | realpath }}"
            mode: "0644"
          delegate_to: localhost
          vars:
            ansible_become: false
          when: not ansible_check_mode

        - name: Check that the cluster has recovered
          ansible.builtin.assert:
            that: __drill.problems | default([]) | length == 0
            fail_msg: "The drill failed: {{ __drill.problems | default([]) | join(', ') }}; see the report and 'pcs status'."
            quiet: true
