---
# Of equal hosts, the first by name wins.
given:
  hosts:
    - { name: h2, memory: 64GiB, cpus: 16 }
    - { name: h1, memory: 64GiB, cpus: 16 }
  vms:
    - { name: new, memory: 4GiB }
expected:
  explanations:
    new:
      host: h1
      reason: load is 6.2 as on h2, and its name comes first
