---
# Stopped VMs need no memory, but are spread by it.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 100GiB, state: stopped }
    - { name: b, memory: 100GiB, state: stopped }
expected:
  explanations:
    a:
      host: h1
      reason: the load with stopped VMs is 156.2 as on h2, and its name comes first
    b:
      host: h2
      reason: the load with stopped VMs is 156.2 there, and would be 312.5 on h1
