---
- name: Write a probe volume to each shared pool
  kvmops.datacenter.kvm_pool_check:
    phase: write
    pools: "{{ __storage_layout.checked }}"
    uri: "{{ storage_uri | default(omit) }}"
  run_once: true
  register: __storage_written

- name: Compare shared pools between hosts
  block:
    - name: Compare the pools with those of the first host
      kvmops.datacenter.kvm_pool_check:
        phase: compare
        probes: "{{ __storage_written.probes }}"
        timeout: "{{ storage_check_timeout }}"
        uri: "{{ storage_uri | default(omit) }}"
  always:
    # One host at a time, because libvirt can stop a pool if a file disappears while it reads the directory.
    - name: Delete the probe volumes
      kvmops.datacenter.kvm_pool_check:
        phase: remove
        probes: "{{ __storage_written.probes }}"
        uri: "{{ storage_uri | default(omit) }}"
      throttle: 1
