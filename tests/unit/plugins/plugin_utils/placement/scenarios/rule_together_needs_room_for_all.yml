---
# New VMs that belong together go where both fit.
given:
  hosts:
    - { name: h1, memory: 32GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: old, memory: 20GiB, host: h2 }
    - { name: app, memory: 20GiB }
    - { name: db, memory: 20GiB }
  affinity:
    - { type: together, vms: [app, db] }
expected:
  explanations:
    app:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "memory, for db: the VM needs 20GiB of memory, and 12GiB is left"
    db:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "memory, for db: the VM needs 20GiB of memory, and 12GiB is left"
