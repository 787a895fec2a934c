---
# VMs that were placed earlier in the same request count.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 40GiB }
    - { name: b, memory: 40GiB }
expected:
  explanations:
    a:
      host: h1
      reason: load is 62.5 as on h2, and its name comes first
    b:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "memory: the VM needs 40GiB of memory, and 24GiB is left"
