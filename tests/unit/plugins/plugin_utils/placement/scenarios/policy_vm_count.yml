---
# vm_evenly_distributed counts VMs, whatever their size.
given:
  policy: vm_evenly_distributed
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: big, memory: 40GiB, host: h1 }
    - { name: a, memory: 2GiB, host: h2 }
    - { name: b, memory: 2GiB, host: h2 }
    - { name: new, memory: 2GiB }
expected:
  explanations:
    new:
      host: h1
      reason: vm_count is 2 there, and would be 3 on h2
