---
# power_saving takes the fullest host with room.
given:
  policy: power_saving
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
    - { name: h3, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 60GiB, host: h1 }
    - { name: b, memory: 30GiB, host: h2 }
    - { name: new, memory: 8GiB }
expected:
  explanations:
    new:
      host: h2
      reason: empty + free is 40.6 there, and would be 187.5 on h3
      rejected:
        h1: "memory: the VM needs 8GiB of memory, and 4GiB is left"
