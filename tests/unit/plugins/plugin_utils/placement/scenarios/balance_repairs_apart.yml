---
# The policy none only repairs rules, with the cheaper VM.
given:
  request: rebalance
  policy: none
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: large, memory: 16GiB, host: h1 }
    - { name: small, memory: 2GiB, host: h1 }
    - { name: other, memory: 30GiB, host: h1 }
  affinity:
    - { type: apart, vms: [large, small] }
expected:
  moves:
    - 1. small from h1 to h2, because it breaks rule 'large, small apart'
