---
# A host is switched on for a VM that has no room.
given:
  policy: power_saving
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, power_management: true }
    - { name: h2, memory: 64GiB, cpus: 16, power_management: true, state: down }
    - { name: h3, memory: 64GiB, cpus: 16, power_management: true, state: down }
  vms:
    - { name: a, memory: 60GiB, host: h1 }
    - { name: new, memory: 16GiB }
expected:
  power_on:
    - h2
  explanations:
    new:
      host: h2
      reason: empty + free is 175 as on h3, and its name comes first
      rejected:
        h1: "memory: the VM needs 16GiB of memory, and 4GiB is left"
