---
# A word that matches no VM gets a warning.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: new, memory: 4GiB }
  affinity:
    - { type: apart, vms: [new, nwe2] }
expected:
  warnings:
    - "Rule 'new, nwe2 apart': no VM matches 'nwe2'."
  explanations:
    new:
      host: h1
      reason: load is 6.2 as on h2, and its name comes first
