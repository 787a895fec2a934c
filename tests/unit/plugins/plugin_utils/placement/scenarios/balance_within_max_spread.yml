---
# A small difference is left alone.
given:
  request: rebalance
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 16GiB, host: h1 }
    - { name: b, memory: 2GiB, host: h1 }
    - { name: c, memory: 2GiB, host: h1 }
    - { name: d, memory: 16GiB, host: h2 }
expected: {}
