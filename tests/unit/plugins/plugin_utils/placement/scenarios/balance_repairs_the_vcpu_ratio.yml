---
# The load is even enough, but k1 has 40 vCPUs.
given:
  request: rebalance
  policy: { vcpu_to_physical_cpu_ratio: 1, max_spread: 100 }
  hosts:
    - { name: k1, memory: 96GiB, cpus: 24 }
    - { name: k2, memory: 96GiB, cpus: 24 }
  vms:
    - { name: a, memory: 4GiB, vcpus: 20, host: k1 }
    - { name: b, memory: 4GiB, vcpus: 20, host: k1 }
expected:
  moves:
    - 1. a from k1 to k2, because the VMs of k1 have 40 vCPUs, and the limit is 24
