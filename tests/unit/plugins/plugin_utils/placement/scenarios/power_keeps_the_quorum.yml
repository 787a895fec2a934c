---
# Two of three hosts stay on, although one is empty.
given:
  request: rebalance
  policy: { name: power_saving }
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, power_management: true }
    - { name: h2, memory: 64GiB, cpus: 16, power_management: true }
    - { name: h3, memory: 64GiB, cpus: 16, power_management: true }
  vms:
    - { name: a, memory: 30GiB, host: h1 }
expected:
  power_off:
    - h2
