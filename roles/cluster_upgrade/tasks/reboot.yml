---
- name: Reboot the updated host
  any_errors_fatal: true
  block:
    - name: Wait until the verify command allows the reboot
      kvmops.datacenter._host_update:
        phase: guard
        command: "{{ cluster_upgrade_verify_command }}"
        timeout: "{{ cluster_upgrade_timeout }}"
      when: cluster_upgrade_verify_command | length > 0

    - name: Check that the cluster can still do without the host
      kvmops.datacenter._read:
        planner: _jobs/upgrade.py:QUORUM
        values: {is_updated: true}
      when: __cluster_upgrade_turn.may_stop

    - name: Record the reboot on another host
      kvmops.datacenter._host_update:
        phase: watch
        peer: "{{ inventory_hostname }}"
      delegate_to: "{{ __cluster_upgrade_turn.witness }}"

    - name: Reboot, and explain a failure
      block:
        - name: Reboot the host
          ansible.builtin.reboot:
            reboot_timeout: "{{ cluster_upgrade_timeout | int }}"
            # Waits until libvirt and the storage have started.
            test_command: systemctl is-system-running --wait | grep -E 'running|degraded'
      rescue:
        - name: Stop after a failed reboot
          ansible.builtin.fail:
            msg: >-
              {{ inventory_hostname }} has not come back from its reboot. It stays in maintenance, and no further host is updated.
              Look at its console, and run the playbook upgrade again.
