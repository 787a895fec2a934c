---
# These weights ignore the CPU load.
given:
  policy: { weights: { memory: 2, vm_count: 1 } }
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, cpu_usage: 60 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: old, memory: 16GiB, host: h2 }
    - { name: new, memory: 4GiB }
expected:
  explanations:
    new:
      host: h1
      reason: 2 * memory + vm_count is 13.5 there, and would be 64.5 on h2
