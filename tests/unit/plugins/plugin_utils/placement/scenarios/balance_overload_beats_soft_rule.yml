---
# Both prefer a host that has room for one.
given:
  request: rebalance
  hosts:
    - { name: k1, memory: 96GiB, cpus: 24 }
    - { name: k2, memory: 96GiB, cpus: 24 }
  vms:
    - { name: a, memory: 60GiB, host: k1, ha: { prefer: [k1] } }
    - { name: b, memory: 60GiB, host: k1, ha: { prefer: [k1] } }
expected:
  moves:
    - 1. a from k1 to k2, because the VMs of k1 have 125 % of its memory
  broken_rules:
    - rule: ha.prefer of a
      hard: false
      vms:
        a: k2
