---
# The VMs of a host are spread over the others.
given:
  request: evacuate
  evacuate: [h1]
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
    - { name: h3, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 16GiB, host: h1 }
    - { name: b, memory: 16GiB, host: h1 }
expected:
  moves:
    - 1. a from h1 to h2, because load is 25 as on h3, and its name comes first
    - 1. b from h1 to h3, because load is 25 there, and would be 50 on h2
  explanations:
    a:
      host: h2
      reason: load is 25 as on h3, and its name comes first
      rejected:
        h1: "maintenance: it is in maintenance"
    b:
      host: h3
      reason: load is 25 there, and would be 50 on h2
      rejected:
        h1: "maintenance: it is in maintenance"
