---
# Pinned VMs and those that are not migratable stay.
given:
  request: rebalance
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 16GiB, host: h1, pinned_to: [h1] }
    - { name: b, memory: 16GiB, host: h1, migratable: false }
    - { name: c, memory: 4GiB, host: h1 }
expected:
  moves:
    - 1. c from h1 to h2, because the load is 56 % on h1, and 0 % on h2
