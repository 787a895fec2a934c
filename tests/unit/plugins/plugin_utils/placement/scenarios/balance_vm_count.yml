---
# VMs move until the difference is below migration_threshold.
given:
  request: rebalance
  policy: { name: vm_evenly_distributed, high_vm_count: 3, migration_threshold: 2 }
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: vm0, memory: 2GiB, host: h1 }
    - { name: vm1, memory: 2GiB, host: h1 }
    - { name: vm2, memory: 2GiB, host: h1 }
    - { name: vm3, memory: 2GiB, host: h1 }
    - { name: vm4, memory: 2GiB, host: h1 }
expected:
  moves:
    - 1. vm0 from h1 to h2, because the number of VMs is 5 on h1, and 0 on h2
    - 2. vm1 from h1 to h2, because the number of VMs is 4 on h1, and 1 on h2
