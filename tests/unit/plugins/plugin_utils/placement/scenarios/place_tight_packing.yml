---
# The largest VM first would leave one over, so another order is found.
given:
  hosts:
    - { name: h1, memory: 24GiB, cpus: 16 }
    - { name: h2, memory: 24GiB, cpus: 16 }
  vms:
    - { name: a, memory: 12GiB }
    - { name: b, memory: 12GiB }
    - { name: c, memory: 8GiB }
    - { name: d, memory: 8GiB }
    - { name: e, memory: 8GiB }
expected:
  explanations:
    a:
      host: h1
      reason: no other host can take it
      rejected:
        h2: "memory: the VM needs 12GiB of memory, and 0MiB is left"
    b:
      host: h1
      reason: no other host can take it
      rejected:
        h2: "memory: the VM needs 12GiB of memory, and 0MiB is left"
    c:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "memory: the VM needs 8GiB of memory, and 0MiB is left"
    d:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "memory: the VM needs 8GiB of memory, and 0MiB is left"
    e:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "memory: the VM needs 8GiB of memory, and 0MiB is left"
