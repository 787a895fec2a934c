---
- name: Migrate VMs to the hosts with the lowest load
  vars:
    __host_maintenance_ha_facts: []
    __host_maintenance_targets: >-
      {{ __host_maintenance_requested_hosts | intersect(__host_maintenance_active_hosts) | difference(__host_maintenance_closed_hosts) }}
    __host_maintenance_departed_vms: "{{ __host_maintenance_requested_departures }}"
    __host_maintenance_names: "{{ __host_maintenance_vms | map(attribute='name') | select('in', __host_maintenance_departed_vms) }}"
  block:
    - name: Choose the destinations of the VMs
      ansible.builtin.import_tasks: choose.yml

    - name: Check that the VMs and their destinations exist
      ansible.builtin.fail:
        msg: >-
          Set host_maintenance_vms and host_maintenance_destinations (kvm_migrate_vms and kvm_migrate_destination for the playbooks)
          to existing VMs and reachable hosts. Not found: {{ __host_maintenance_unknown | join(', ') or 'an empty list' }}. Nothing was
          changed.
      when: >-
        __host_maintenance_unknown | length > 0 or __host_maintenance_requested_vms | length == 0
        or __host_maintenance_requested_hosts | length == 0

    - name: Migrate the VMs
      ansible.builtin.import_tasks: move.yml
