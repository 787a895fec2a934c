---
# A new VM goes to the host with the lowest load, not to the one with the fewest VMs.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: big, memory: 40GiB, host: h1 }
    - { name: a, memory: 4GiB, host: h2 }
    - { name: b, memory: 4GiB, host: h2 }
    - { name: new, memory: 8GiB }
expected:
  explanations:
    new:
      host: h2
      reason: load is 25 there, and would be 75 on h1
