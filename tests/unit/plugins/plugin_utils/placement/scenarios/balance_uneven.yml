---
# One move evens out the cluster.
given:
  request: rebalance
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 16GiB, host: h1 }
    - { name: b, memory: 8GiB, host: h1 }
    - { name: c, memory: 8GiB, host: h1 }
expected:
  moves:
    - 1. a from h1 to h2, because the load is 50 % on h1, and 0 % on h2
