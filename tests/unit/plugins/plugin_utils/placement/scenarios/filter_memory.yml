---
# A host without enough memory is removed.
given:
  hosts:
    - { name: h1, memory: 32GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: old, memory: 28GiB, host: h1 }
    - { name: new, memory: 8GiB }
expected:
  explanations:
    new:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "memory: the VM needs 8GiB of memory, and 4GiB is left"
