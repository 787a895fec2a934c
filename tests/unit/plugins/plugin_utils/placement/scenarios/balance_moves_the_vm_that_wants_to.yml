---
# One move keeps both rules.
given:
  request: rebalance
  hosts:
    - { name: k1, memory: 96GiB, cpus: 24 }
    - { name: k2, memory: 96GiB, cpus: 24 }
  vms:
    - { name: a, memory: 4GiB, host: k1 }
    - { name: b, memory: 8GiB, host: k1 }
  affinity:
    - { type: apart, vms: [a, b] }
    - { type: on_hosts, vms: [b], hosts: [k2], hard: false }
expected:
  moves:
    - 1. b from k1 to k2, because it breaks rule 'a, b apart'
