---
# No soft rule is broken for a better load.
given:
  request: rebalance
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 24GiB, host: h1 }
    - { name: b, memory: 24GiB, host: h1 }
  affinity:
    - { type: together, vms: [a, b], hard: false }
expected: {}
