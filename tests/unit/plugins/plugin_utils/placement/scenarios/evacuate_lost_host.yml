---
# The same VM can start elsewhere after the loss of its host.
given:
  request: evacuate
  evacuate: [h1]
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, devices: [gpu], state: unreachable }
    - { name: h2, memory: 64GiB, cpus: 16, devices: [gpu] }
  vms:
    - { name: a, memory: 8GiB, host: h1, devices: [gpu] }
expected:
  moves:
    - 1. a from h1 to h2, because no other host can take it
  explanations:
    a:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "maintenance: it did not answer"
