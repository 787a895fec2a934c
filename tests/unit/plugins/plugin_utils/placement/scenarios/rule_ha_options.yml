---
# The options of ha are rules: h1 is avoided, and h3 is preferred to h2.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
    - { name: h3, memory: 64GiB, cpus: 16 }
  vms:
    - { name: new, memory: 4GiB, ha: { avoid: [h1], prefer: [h3, h2] } }
expected:
  explanations:
    new:
      host: h3
      reason: it keeps soft rules better there than on h2
      rejected:
        h1: "affinity: rule 'ha.avoid of new' excludes the host"
