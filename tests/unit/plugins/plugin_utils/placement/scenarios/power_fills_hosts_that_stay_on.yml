---
# A host that cannot be switched off takes the VMs, even if it was empty.
given:
  request: rebalance
  policy: { name: power_saving, keep_quorum: false }
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16, power_management: true }
  vms:
    - { name: a, memory: 4GiB, host: h2 }
expected:
  moves:
    - 1. a from h2 to h1, because the load of h2 is 6 %, not above 20 %
  power_off:
    - h2
