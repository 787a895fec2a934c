---
# A local pool must have room for the disks.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, pools: [{ name: local, free: 10GiB }] }
    - { name: h2, memory: 64GiB, cpus: 16, pools: [{ name: local, free: 500GiB }] }
  vms:
    - { name: new, memory: 4GiB, disks: [{ pool: local, size: 40GiB }] }
expected:
  explanations:
    new:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "pools: the VM needs 40GiB in pool local, and 10GiB is left"
