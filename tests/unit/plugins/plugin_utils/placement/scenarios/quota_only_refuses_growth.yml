---
# A project above its limit does not stop the VMs of another one.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 4GiB, host: h1, project: shop }
    - { name: b, memory: 4GiB, host: h1, project: shop }
    - { name: new, memory: 4GiB, project: wiki }
  quotas:
    - { project: shop, vms: 1 }
expected:
  warnings:
    - "Quota of project 'shop', vms: the limit is 1, 2 is in use, and 0 is requested, which is above the limit."
  explanations:
    new:
      host: h2
      reason: load is 6.2 there, and would be 18.8 on h1
