---
# Only hosts that are up get VMs.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, state: maintenance }
    - { name: h2, memory: 64GiB, cpus: 16, state: down }
    - { name: h3, memory: 64GiB, cpus: 16, state: unreachable }
    - { name: h4, memory: 64GiB, cpus: 16 }
  vms:
    - { name: old, memory: 50GiB, host: h4 }
    - { name: new, memory: 4GiB }
expected:
  explanations:
    new:
      host: h4
      reason: no other host can take it
      rejected:
        h1: "maintenance: it is in maintenance"
        h2: "maintenance: it is switched off"
        h3: "maintenance: it did not answer"
