---
# A host that cannot be switched on again stays on.
given:
  request: rebalance
  policy: { name: power_saving }
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
    - { name: h3, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 30GiB, host: h1 }
expected: {}
