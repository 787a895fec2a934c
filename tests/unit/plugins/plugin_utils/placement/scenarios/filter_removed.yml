---
# A policy without the filter load accepts a busy host.
given:
  policy: { filters: [memory] }
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, cpu_usage: 95 }
  vms:
    - { name: new, memory: 4GiB }
expected:
  explanations:
    new:
      host: h1
      reason: no other host can take it
