---
# A busy VM leaves a host above high_utilization.
given:
  request: rebalance
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 4GiB, host: h1, vcpus: 8, cpu_usage: 90 }
    - { name: b, memory: 4GiB, host: h1, vcpus: 8, cpu_usage: 90 }
expected:
  moves:
    - 1. a from h1 to h2, because the CPU load of h1 is 90 %, above 80 %
