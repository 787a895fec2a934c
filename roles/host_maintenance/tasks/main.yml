---
- name: Check the variables
  ansible.builtin.fail:
    msg: "{{ __host_maintenance_errors | join(' ') }}"
  when: __host_maintenance_errors | length > 0

- name: Evacuate the host, or return it to service
  # Other clusters of the play are not changed.
  when: host_maintenance_host in host_maintenance_hosts
  block:
    - name: Read the VMs with high availability
      kvmops.datacenter.kvm_ha_info:
        uri: "{{ host_maintenance_uri | default(omit) }}"
      register: __host_maintenance_ha_info
      when: __host_maintenance_is_source
      any_errors_fatal: true

    - name: Choose the destinations of the VMs
      ansible.builtin.import_tasks: choose.yml

    - name: Check that the cluster can run its VMs without the host
      kvmops.datacenter.kvm_ha_host:
        standby: true
        uri: "{{ host_maintenance_uri | default(omit) }}"
      check_mode: true
      changed_when: false
      when: __host_maintenance_starts_standby and not __host_maintenance_stops_ha_vms
      any_errors_fatal: true

    # The state is written before VMs are migrated, so that an interrupted run can be completed or reverted.
    - name: Create the directory of the maintenance state
      ansible.builtin.file:
        path: "{{ __host_maintenance_file | dirname }}"
        state: directory
        mode: "0755"
      when: __host_maintenance_writes_state

    - name: Write the maintenance state
      ansible.builtin.template:
        src: kvmops-maintenance.j2
        dest: "{{ __host_maintenance_file }}"
        mode: "0755"
      when: __host_maintenance_writes_state

    - name: End the standby
      kvmops.datacenter.kvm_ha_host:
        standby: false
        timeout: 900
        uri: "{{ host_maintenance_uri | default(omit) }}"
      register: __host_maintenance_standby
      when: inventory_hostname == host_maintenance_host and not __host_maintenance_enters
      any_errors_fatal: true

    - name: Check again which VMs the cluster allows to return
      ansible.builtin.include_tasks: choose.yml
      when: hostvars[host_maintenance_host].__host_maintenance_standby.node.name is defined

    - name: Migrate the VMs
      ansible.builtin.import_tasks: move.yml

    - name: "{{ 'Shut down VMs that cannot be migrated' if __host_maintenance_enters else 'Start VMs that were shut down' }}"
      kvmops.datacenter.kvm_fleet:
        vms: "{{ __host_maintenance_power_specs }}"
        must_exist: "{{ __host_maintenance_power_specs | map(attribute='name') }}"
        uri: "{{ host_maintenance_uri | default(omit) }}"
      when: inventory_hostname == host_maintenance_host and __host_maintenance_power_specs | length > 0

    # In check mode, the VMs that cannot be migrated are still running.
    - name: Start the standby, so that the cluster moves its remaining VMs
      kvmops.datacenter.kvm_ha_host:
        standby: true
        uri: "{{ host_maintenance_uri | default(omit) }}"
      when: __host_maintenance_starts_standby and not (ansible_check_mode and __host_maintenance_stops_ha_vms)

    - name: Delete the maintenance state
      ansible.builtin.file:
        path: "{{ __host_maintenance_file }}"
        state: absent
      when: inventory_hostname == host_maintenance_host and __host_maintenance_is_complete
