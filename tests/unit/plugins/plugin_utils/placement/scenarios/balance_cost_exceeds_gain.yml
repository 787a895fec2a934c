---
# Copying a terabyte is not worth the gain.
given:
  request: rebalance
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, pools: [{ name: local }] }
    - { name: h2, memory: 64GiB, cpus: 16, pools: [{ name: local }] }
  vms:
    - { name: a, memory: 16GiB, host: h1, disks: [{ pool: local, size: 1024GiB }] }
    - { name: b, memory: 16GiB, host: h1, disks: [{ pool: local, size: 1024GiB }] }
expected: {}
