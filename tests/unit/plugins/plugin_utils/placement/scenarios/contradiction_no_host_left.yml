---
# A pin and a rule leave no host.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 4GiB, pinned_to: [h1] }
  affinity:
    - { type: not_on_hosts, vms: [a], hosts: [h1], name: old host }
expected:
  error: >-
    These rules contradict each other; change one, or make it soft. No host is left for a by 'old host' and pinned_to of a.
