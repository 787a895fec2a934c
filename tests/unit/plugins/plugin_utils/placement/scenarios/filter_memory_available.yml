---
# Other programs use the memory of h1, which no overcommit makes free.
given:
  policy: { memory_overcommit: 200 }
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, memory_available: 6GiB }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: old, memory: 30GiB, host: h2 }
    - { name: new, memory: 8GiB }
expected:
  explanations:
    new:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "memory: the VM needs 8GiB of memory, and 6GiB is left"
