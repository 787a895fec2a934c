---
# A new VM joins its partner on the fuller host.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: db, memory: 32GiB, host: h1 }
    - { name: app, memory: 4GiB }
  affinity:
    - { type: together, vms: [app, db] }
expected:
  explanations:
    app:
      host: h1
      reason: no other host can take it
      rejected:
        h2: "affinity: rule 'app, db together' keeps the VM with db"
