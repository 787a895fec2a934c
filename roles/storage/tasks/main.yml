---
# With the strategy 'free', run_once has no effect. The task then fails on every host but the first.
- name: Check that all hosts run together
  ansible.builtin.fail: &together
    msg: >-
      The role storage compares the shared pools of all hosts of a cluster, so they must run together. Remove 'serial' from the
      play, or make its batches as large as the cluster, and use the strategy 'linear'.
  run_once: true
  when: __storage_checked_pools | length > 0 and inventory_hostname in (ansible_play_batch | select('in', storage_hosts))[1:]

- name: Check the variables
  ansible.builtin.fail:
    msg: "{{ __storage_errors | join(' ') }}"
  when: __storage_errors | length > 0
  register: __storage_host_check

# With the strategy 'free', the first host reaches this task before the other hosts fail in the first task.
- name: Check that no host runs ahead
  ansible.builtin.fail: *together
  when: >-
    __storage_checked_pools | length > 0
    and (__storage_active_hosts is not subset(ansible_play_batch) or __storage_unchecked_hosts | length > 0)

# GlusterFS can lose a directory that several hosts create at the same time.
- name: Create the pools on the first host
  kvmops.datacenter.kvm_pool: &pools
    pools: "{{ __storage_layout.pools }}"
    uri: "{{ storage_uri | default(omit) }}"
  when: __storage_layout.shared | length > 0 and inventory_hostname == __storage_active_hosts[0]
  register: storage_result_first

- name: Create the pools
  kvmops.datacenter.kvm_pool: *pools
  # Uses the result of the previous task, because the first active host changes if a host fails.
  when: __storage_layout.pools | length > 0 and storage_result_first is skipped
  register: storage_result_pools

- name: Compare shared pools between hosts
  when: __storage_checked_pools | length > 0
  block:
    - name: Write a probe volume to each shared pool
      kvmops.datacenter.kvm_pool_check:
        phase: write
        pools: "{{ __storage_checked_pools }}"
        uri: "{{ storage_uri | default(omit) }}"
      when: inventory_hostname == __storage_active_hosts[0]
      register: __storage_written

    - name: Compare the pools with those of the first host
      kvmops.datacenter.kvm_pool_check:
        phase: compare
        probes: "{{ __storage_probes }}"
        timeout: "{{ storage_check_timeout }}"
        uri: "{{ storage_uri | default(omit) }}"
  always:
    # libvirt can stop a pool if a file disappears while it reads the directory, so only one host deletes the volumes.
    - name: Delete the probe volumes
      kvmops.datacenter.kvm_pool_check: &remove
        phase: remove
        probes: "{{ __storage_probes }}"
        uri: "{{ storage_uri | default(omit) }}"
      when: __storage_written is not skipped

    - name: Refresh the pools of the other hosts
      kvmops.datacenter.kvm_pool_check: *remove
      when: __storage_written is skipped

# A host only gets here if the comparison has found no errors.
- name: Set the deprecated results
  ansible.builtin.set_fact:
    storage_result_shared: "{{ storage_result_first | kvmops.datacenter._as_loop('pool', __storage_layout.pools) }}"
    storage_result_pools: "{{ storage_result_pools | kvmops.datacenter._as_loop('pool', __storage_layout.pools) }}"
    storage_written: {pools: "{{ __storage_facts }}", errors: {}, marks: []}
    storage_read: {pools: "{{ __storage_facts }}", errors: {}, missing: [], volumes: "{{ __storage_volumes }}"}
  vars:
    __storage_facts: >-
      {{ storage_result_first.pools | default(storage_result_pools.pools) | default([])
         | selectattr('name', 'in', __storage_checked_pools | map(attribute='name') | list) }}
    __storage_volumes: "{{ __storage_probes | selectattr('volumes', 'defined') | items2dict('pool', 'volumes') }}"

- name: Lock disk images across hosts
  ansible.builtin.include_tasks: locks.yml
  when: storage_lock_pool | length > 0
