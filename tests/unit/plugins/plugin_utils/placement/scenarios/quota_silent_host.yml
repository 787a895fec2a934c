---
# Growth is refused while a host may have more VMs of the project.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16, state: unreachable }
  vms:
    - { name: new, memory: 4GiB, project: shop, bandwidth: 1000 }
  quotas:
    - { project: shop, bandwidth: 10000 }
expected:
  problems:
    - >-
      Quota of project 'shop', bandwidth: the limit is 10000, 0 is in use, and 1000 is requested, but h2 did not answer, and
      may have more; bring it back first.
