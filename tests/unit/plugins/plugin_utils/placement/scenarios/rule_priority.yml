---
# Of two soft rules, the one with the higher priority is kept.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: new, memory: 4GiB }
  affinity:
    - { type: on_hosts, vms: [new], hosts: [h1], hard: false }
    - { type: on_hosts, vms: [new], hosts: [h2], hard: false, priority: 5 }
expected:
  broken_rules:
    - rule: new on_hosts h1
      hard: false
      vms:
        new: h2
  explanations:
    new:
      host: h2
      reason: it keeps soft rules better there than on h1
