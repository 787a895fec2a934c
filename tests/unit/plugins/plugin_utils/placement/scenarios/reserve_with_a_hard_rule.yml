---
# VMs that must be apart need a third host.
given:
  request: check_reserve
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 4GiB, host: h1, ha: {} }
    - { name: b, memory: 4GiB, host: h2, ha: {} }
  affinity:
    - { type: apart, vms: [a, b] }
expected:
  problems:
    - After the loss of h1, no room is left for a; add a host, or stop other VMs.
    - After the loss of h2, no room is left for b; add a host, or stop other VMs.
