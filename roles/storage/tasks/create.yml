---
- name: Create the pools
  kvmops.datacenter.kvm_pool:
    pools: "{{ __storage_layout.pools }}"
    _records: "{{ __storage_part.records or omit }}"
    uri: "{{ storage_uri | default(omit) }}"
  register: __storage_created

- name: Set the results
  kvmops.datacenter._read:
    planner: _jobs/storage.py:RESULT
    values:
      result: "{{ __storage_created }}"
      is_first: "{{ __kvm_step.is_first }}"
