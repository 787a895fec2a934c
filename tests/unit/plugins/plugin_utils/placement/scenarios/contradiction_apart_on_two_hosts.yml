---
# The cluster has enough hosts, but the other rule leaves two.
given:
  request: place
  hosts:
    - { name: k1, memory: 96GiB, cpus: 24 }
    - { name: k2, memory: 96GiB, cpus: 24 }
    - { name: k3, memory: 96GiB, cpus: 24 }
  vms:
    - { name: a, memory: 4GiB }
    - { name: b, memory: 4GiB }
    - { name: c, memory: 4GiB }
  affinity:
    - { name: spread, type: apart, vms: [a, b, c] }
    - { name: license, type: on_hosts, vms: [a, b, c], hosts: [k1, k2] }
expected:
  error: These rules contradict each other; change one, or make it soft. 'spread' needs 3 hosts for a, b, c, and has only
    k1, k2 by 'license'.
