---
# The error has the limit, the use, and the request. Stopped VMs count.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 8GiB, host: h1, project: shop, state: stopped }
    - { name: b, memory: 4GiB, host: h2, project: shop }
    - { name: new, memory: 8GiB, project: shop }
  quotas:
    - { project: shop, memory: 16GiB }
expected:
  problems:
    - >-
      Quota of project 'shop', memory: the limit is 16GiB, 12GiB is in use, and 8GiB is requested; request less, delete VMs,
      or raise the limit.
