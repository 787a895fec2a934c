---
# VMs that belong together are joined.
given:
  request: rebalance
  policy: none
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: app, memory: 4GiB, host: h2 }
    - { name: db, memory: 32GiB, host: h1 }
  affinity:
    - { type: together, vms: [app, db] }
expected:
  moves:
    - 1. app from h2 to h1, because it breaks rule 'app, db together'
