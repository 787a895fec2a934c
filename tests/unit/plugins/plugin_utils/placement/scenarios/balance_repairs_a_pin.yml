---
# The VM has left the host to which it is pinned.
given:
  request: rebalance
  hosts:
    - { name: k1, memory: 96GiB, cpus: 24 }
    - { name: k2, memory: 96GiB, cpus: 24 }
  vms:
    - { name: a, memory: 4GiB, host: k1, pinned_to: [k2] }
expected:
  moves:
    - 1. a from k1 to k2, because it breaks rule 'pinned_to of a'
