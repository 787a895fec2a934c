---
# With overcommit, VMs get more memory than the host has.
given:
  policy: { memory_overcommit: 150 }
  hosts:
    - { name: h1, memory: 32GiB, cpus: 16 }
  vms:
    - { name: old, memory: 28GiB, host: h1 }
    - { name: new, memory: 16GiB }
expected:
  explanations:
    new:
      host: h1
      reason: no other host can take it
