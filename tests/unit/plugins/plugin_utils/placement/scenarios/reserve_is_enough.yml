---
# Only VMs with high availability need room after a failure.
given:
  request: check_reserve
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 16GiB, host: h1, ha: {} }
    - { name: test, memory: 40GiB, host: h1 }
    - { name: b, memory: 8GiB, host: h2, ha: {} }
expected: {}
