---
# A soft rule is broken if there are too few hosts.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: web1, memory: 4GiB, host: h1 }
    - { name: web2, memory: 4GiB, host: h2 }
    - { name: web3, memory: 4GiB }
  affinity:
    - { type: apart, vms: [web*], hard: false }
expected:
  broken_rules:
    - rule: web* apart
      hard: false
      vms:
        web1: h1
        web3: h1
  explanations:
    web3:
      host: h1
      reason: load is 12.5 as on h2, and its name comes first
