---
# The load with the VM counts: the empty small host would be fuller than the large one.
given:
  hosts:
    - { name: h1, memory: 16GiB, cpus: 16 }
    - { name: h2, memory: 256GiB, cpus: 64 }
  vms:
    - { name: old, memory: 32GiB, host: h2 }
    - { name: new, memory: 8GiB }
expected:
  explanations:
    new:
      host: h2
      reason: load is 15.6 there, and would be 50 on h1
