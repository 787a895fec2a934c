---
# Use near the limit gets a warning.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 4GiB, host: h1, owner: kim, vcpus: 6 }
    - { name: new, memory: 4GiB, owner: kim }
  quotas:
    - { owner: kim, vcpus: 8 }
expected:
  warnings:
    - "Quota of owner 'kim', vcpus: the limit is 8, 6 is in use, and 1 is requested, which is near the limit."
  explanations:
    new:
      host: h2
      reason: load is 6.2 there, and would be 12.5 on h1
