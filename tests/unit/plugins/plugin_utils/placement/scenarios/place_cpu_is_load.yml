---
# A host with busy CPUs has a high load, however much memory is free.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, cpu_usage: 60 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: old, memory: 16GiB, host: h2 }
    - { name: new, memory: 4GiB }
expected:
  explanations:
    new:
      host: h2
      reason: load is 31.2 there, and would be 60.6 on h1
