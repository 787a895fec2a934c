---
# A migration needs no space in a shared pool.
given:
  request: evacuate
  evacuate: [h1]
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, pools: [{ name: nfs, free: 0GiB, shared: true }] }
    - { name: h2, memory: 64GiB, cpus: 16, pools: [{ name: nfs, free: 0GiB, shared: true }] }
  vms:
    - { name: a, memory: 8GiB, host: h1, disks: [{ pool: nfs, size: 40GiB }] }
expected:
  moves:
    - 1. a from h1 to h2, because no other host can take it
  explanations:
    a:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "maintenance: it is in maintenance"
