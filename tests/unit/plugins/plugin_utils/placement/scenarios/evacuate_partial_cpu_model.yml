---
# A VM does not need a CPU model that its own host cannot provide either.
given:
  request: evacuate
  evacuate: [h1]
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, cpu_models: [EPYC] }
    - { name: h2, memory: 64GiB, cpus: 16, cpu_models: [EPYC] }
  vms:
    - { name: a, memory: 8GiB, host: h1, cpu_model: EPYC-Rome }
expected:
  moves: ["1. a from h1 to h2, because no other host can take it"]
  explanations:
    a:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "maintenance: it is in maintenance"
