---
# Rules contradict each other through a third VM.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
    - { name: h3, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 4GiB }
    - { name: b, memory: 4GiB }
    - { name: c, memory: 4GiB }
  affinity:
    - { type: together, vms: [a, b], name: one }
    - { type: together, vms: [b, c], name: two }
    - { type: apart, vms: [a, c], name: three }
expected:
  error: >-
    These rules contradict each other; change one, or make it soft. 'three' keeps a and c apart, and 'one' and 'two' keeps
    them together.
