---
# Nothing moves if one VM has no room.
given:
  request: evacuate
  evacuate: [h1]
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 32GiB, host: h1 }
    - { name: b, memory: 2GiB, host: h1 }
    - { name: c, memory: 40GiB, host: h2 }
expected:
  problems:
    - >-
      VM 'a' fits on no host: h1 (maintenance: it is in maintenance); h2 (memory: the VM needs 32GiB of memory, and 24GiB
      is left).
  explanations:
    a:
      reason: no host can take it
      rejected:
        h1: "maintenance: it is in maintenance"
        h2: "memory: the VM needs 32GiB of memory, and 24GiB is left"
    b:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "maintenance: it is in maintenance"
