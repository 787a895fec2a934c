---
# keep_apart of an existing VM also applies to the new one that it names.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 4GiB, host: h1, ha: { keep_apart: [b] } }
    - { name: other, memory: 40GiB, host: h2 }
    - { name: b, memory: 4GiB }
expected:
  explanations:
    b:
      host: h2
      reason: it keeps soft rules better there than on h1
