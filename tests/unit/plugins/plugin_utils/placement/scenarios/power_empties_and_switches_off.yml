---
# A host with a low load is emptied and switched off.
given:
  request: rebalance
  policy: { name: power_saving }
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, power_management: true }
    - { name: h2, memory: 64GiB, cpus: 16, power_management: true }
    - { name: h3, memory: 64GiB, cpus: 16, power_management: true }
  vms:
    - { name: a, memory: 4GiB, host: h1 }
    - { name: b, memory: 30GiB, host: h2 }
    - { name: c, memory: 20GiB, host: h3 }
expected:
  moves:
    - 1. a from h1 to h2, because the load of h1 is 6 %, not above 20 %
  power_off:
    - h1
