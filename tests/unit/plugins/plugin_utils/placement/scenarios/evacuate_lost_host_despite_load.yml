---
# A high CPU load is better than a VM that stays off.
given:
  request: evacuate
  evacuate: [k1]
  hosts:
    - { name: k1, memory: 96GiB, cpus: 24, state: unreachable }
    - { name: k2, memory: 96GiB, cpus: 24 }
  vms:
    - { name: a, memory: 8GiB, vcpus: 12, cpu_usage: 90, host: k1, ha: {} }
    - { name: b, memory: 8GiB, vcpus: 12, cpu_usage: 90, host: k2 }
expected:
  explanations:
    a:
      host: k2
      reason: no other host can take it
      rejected:
        k1: 'maintenance: it did not answer'
  moves:
    - 1. a from k1 to k2, because no other host can take it
