---
# Nothing moves to or from a host that did not answer.
given:
  request: rebalance
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, state: unreachable }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 16GiB, host: h1 }
    - { name: b, memory: 16GiB, host: h1 }
expected: {}
