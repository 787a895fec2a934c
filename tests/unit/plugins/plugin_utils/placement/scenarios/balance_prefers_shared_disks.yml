---
# Of two equal VMs, the one without a local disk moves.
given:
  request: rebalance
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, pools: [{ name: local }, { name: nfs, shared: true }] }
    - { name: h2, memory: 64GiB, cpus: 16, pools: [{ name: local }, { name: nfs, shared: true }] }
  vms:
    - { name: a, memory: 16GiB, host: h1, disks: [{ pool: local, size: 100GiB }] }
    - { name: b, memory: 16GiB, host: h1, disks: [{ pool: nfs, size: 100GiB }] }
expected:
  moves:
    - 1. b from h1 to h2, because the load is 50 % on h1, and 0 % on h2
