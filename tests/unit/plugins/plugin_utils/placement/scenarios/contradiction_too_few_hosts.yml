---
# Three VMs cannot be apart on two hosts.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 4GiB }
    - { name: b, memory: 4GiB }
    - { name: c, memory: 4GiB }
  affinity:
    - { type: apart, vms: [a, b, c] }
expected:
  error: >-
    These rules contradict each other; change one, or make it soft. 'a, b, c apart' needs 3 hosts for a, b, c, and has only
    h1, h2 by the size of the cluster.
