---
# A misspelled filter is refused.
given:
  policy: { filters: [memroy] }
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms: []
expected:
  error: >-
    Policy: the filter 'memroy' does not exist; choose from networks, pools, devices, cpu_model, cpus, memory, hugepages,
    numa, load.
