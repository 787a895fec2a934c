---
# The empty host would need two migrations.
given:
  request: rebalance
  hosts:
    - { name: k1, memory: 96GiB, cpus: 24 }
    - { name: k2, memory: 96GiB, cpus: 24 }
    - { name: k3, memory: 96GiB, cpus: 24 }
  vms:
    - { name: db, memory: 48GiB, host: k1 }
    - { name: app, memory: 2GiB, host: k2 }
  affinity:
    - { type: together, vms: [app, db] }
expected:
  moves:
    - 1. app from k2 to k1, because it breaks rule 'app, db together'
