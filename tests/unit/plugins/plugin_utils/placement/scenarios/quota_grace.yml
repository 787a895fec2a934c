---
# The grace margin allows a little more than the limit.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: new, memory: 4GiB, project: shop, disks: [{ pool: nfs, size: 110GiB }] }
  quotas:
    - { project: shop, storage: 100GiB, grace: 20 }
expected:
  warnings:
    - >-
      Quota of project 'shop', storage: the limit is 100GiB, 0MiB is in use, and 110GiB is requested, which is above the limit.
  explanations:
    new:
      host: h1
      reason: load is 6.2 as on h2, and its name comes first
