---
# No single move helps, but a swap does.
given:
  request: rebalance
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 24GiB, host: h1 }
    - { name: b, memory: 24GiB, host: h1 }
    - { name: c, memory: 16GiB, host: h2 }
    - { name: d, memory: 16GiB, host: h2 }
expected:
  moves:
    - 1. a from h1 to h2, because the load is 75 % on h1, and 50 % on h2
    - 2. c from h2 to h1, because a swap; the load is 75 % on h1, and 50 % on h2
