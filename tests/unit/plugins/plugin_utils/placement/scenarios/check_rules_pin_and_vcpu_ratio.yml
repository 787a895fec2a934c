---
# A pin is a hard rule, and a limit causes a warning.
given:
  request: check_rules
  policy: { vcpu_to_physical_cpu_ratio: 1 }
  hosts:
    - { name: k1, memory: 96GiB, cpus: 24 }
    - { name: k2, memory: 96GiB, cpus: 24 }
  vms:
    - { name: a, memory: 4GiB, vcpus: 20, host: k1, pinned_to: [k2] }
    - { name: b, memory: 4GiB, vcpus: 20, host: k1 }
expected:
  problems:
    - Rule 'pinned_to of a' is broken by a on k1; rebalance the cluster.
  warnings:
    - 'k1 stays overloaded: the VMs of k1 have 40 vCPUs, and the limit is 24.'
  broken_rules:
    - rule: pinned_to of a
      hard: true
      vms:
        a: k1
