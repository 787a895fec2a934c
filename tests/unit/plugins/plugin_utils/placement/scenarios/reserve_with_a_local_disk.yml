---
# A VM with a local disk cannot be restarted elsewhere.
given:
  request: check_reserve
  hosts:
    - { name: k1, memory: 96GiB, cpus: 24, pools: [{ name: local }] }
    - { name: k2, memory: 96GiB, cpus: 24, pools: [{ name: local }] }
  vms:
    - { name: a, memory: 8GiB, host: k1, ha: {}, disks: [{ pool: local }] }
expected:
  problems:
    - After the loss of k1, no room is left for a; move the disks of a to a shared pool.
