---
# The host must have the pools of the disks.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, pools: [{ name: slow }] }
    - { name: h2, memory: 64GiB, cpus: 16, pools: [{ name: fast }] }
  vms:
    - { name: new, memory: 4GiB, disks: [{ pool: fast, size: 20GiB }] }
expected:
  explanations:
    new:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "pools: it has no pool fast"
