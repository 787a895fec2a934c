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
      reason: load is 0 as on h2, and its name comes first
    b:
      host: h2
      reason: load is 0 as on h1, and its VMs have less of its memory
