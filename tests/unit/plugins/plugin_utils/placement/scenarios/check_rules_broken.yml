---
# A broken hard rule fails the check. A soft one is only listed.
given:
  request: check_rules
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 4GiB, host: h1 }
    - { name: b, memory: 4GiB, host: h1 }
  affinity:
    - { type: apart, vms: [a, b] }
    - { type: on_hosts, vms: [a], hosts: [h2], hard: false }
expected:
  problems:
    - Rule 'a, b apart' is broken by a on h1, b on h1; rebalance the cluster.
  broken_rules:
    - rule: a on_hosts h2
      hard: false
      vms:
        a: h1
    - rule: a, b apart
      hard: true
      vms:
        a: h1
        b: h1
