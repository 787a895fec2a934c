---
# Only the empty host has room for db.
given:
  request: rebalance
  policy: { ha_reservation: true }
  hosts:
    - { name: k1, memory: 96GiB, cpus: 24 }
    - { name: k2, memory: 96GiB, cpus: 24 }
    - { name: k3, memory: 96GiB, cpus: 24 }
  vms:
    - { name: db, memory: 72GiB, host: k1, ha: {} }
    - { name: a, memory: 30GiB, host: k2 }
    - { name: b, memory: 30GiB, host: k2 }
expected: {}
