---
# An empty host stays on as a reserve.
given:
  request: rebalance
  policy: { name: power_saving, hosts_in_reserve: 1 }
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, power_management: true }
    - { name: h2, memory: 64GiB, cpus: 16, power_management: true }
    - { name: h3, memory: 64GiB, cpus: 16, power_management: true }
  vms:
    - { name: a, memory: 30GiB, host: h1 }
    - { name: b, memory: 30GiB, host: h2 }
expected: {}
