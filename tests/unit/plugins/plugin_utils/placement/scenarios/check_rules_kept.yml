---
# No rule is broken.
given:
  request: check_rules
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 4GiB, host: h1 }
    - { name: b, memory: 4GiB, host: h2 }
  affinity:
    - { type: apart, vms: [a, b] }
expected: {}
