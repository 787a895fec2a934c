---
# Two hosts do not double the space of a shared pool.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, pools: [{ name: nfs, free: 60GiB, shared: true }] }
    - { name: h2, memory: 64GiB, cpus: 16, pools: [{ name: nfs, free: 60GiB, shared: true }] }
  vms:
    - { name: a, memory: 4GiB, disks: [{ pool: nfs, size: 40GiB }] }
    - { name: b, memory: 4GiB, disks: [{ pool: nfs, size: 40GiB }] }
expected:
  problems:
    - "VM 'b' fits on no host: h1, h2 (pools: the VM needs 40GiB in pool nfs, and 20GiB is left)."
  explanations:
    a:
      host: h1
      reason: load is 6.2 as on h2, and its name comes first
    b:
      reason: no host can take it
      rejected:
        h1: "pools: the VM needs 40GiB in pool nfs, and 20GiB is left"
        h2: "pools: the VM needs 40GiB in pool nfs, and 20GiB is left"
