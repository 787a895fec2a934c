---
# A host is switched on when the reserve is used up.
given:
  request: rebalance
  policy: { name: power_saving, hosts_in_reserve: 1 }
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, power_management: true }
    - { name: h2, memory: 64GiB, cpus: 16, power_management: true }
    - { name: h3, memory: 64GiB, cpus: 16, power_management: true, state: down }
  vms:
    - { name: a, memory: 30GiB, host: h1 }
    - { name: b, memory: 30GiB, host: h2 }
expected:
  power_on:
    - h3
