---
# VMs that belong together move in one step.
given:
  request: rebalance
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: app, memory: 8GiB, host: h1 }
    - { name: db, memory: 8GiB, host: h1 }
    - { name: big, memory: 20GiB, host: h1, migratable: false }
  affinity:
    - { type: together, vms: [app, db] }
expected:
  moves:
    - 1. app from h1 to h2, because the load is 56 % on h1, and 0 % on h2
    - 1. db from h1 to h2, because the load is 56 % on h1, and 0 % on h2
