---
# A soft rule counts more than the load.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: old, memory: 48GiB, host: h1 }
    - { name: new, memory: 4GiB }
  affinity:
    - { type: not_on_hosts, vms: [new], hosts: [h2], hard: false }
expected:
  explanations:
    new:
      host: h1
      reason: it keeps soft rules better there than on h2
