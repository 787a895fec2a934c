---
# The only other host has 24GiB left.
given:
  request: rebalance
  hosts:
    - { name: k1, memory: 96GiB, cpus: 24 }
    - { name: k2, memory: 96GiB, cpus: 24 }
  vms:
    - { name: a, memory: 36GiB, host: k1 }
    - { name: b, memory: 36GiB, host: k1 }
    - { name: w, memory: 18GiB, host: k2 }
    - { name: x, memory: 18GiB, host: k2 }
    - { name: y, memory: 18GiB, host: k2 }
    - { name: z, memory: 18GiB, host: k2 }
  affinity:
    - { type: apart, vms: [a, b] }
expected:
  moves:
    - 1. w from k2 to k1, because it makes room for a
    - 2. a from k1 to k2, because it breaks rule 'a, b apart'
    - 3. x from k2 to k1, because the load is 94 % on k2, and 56 % on k1
