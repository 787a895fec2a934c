---
# The VM of the dead host takes the room that a second loss would need.
given:
  request: check_reserve
  hosts:
    - { name: k1, memory: 96GiB, cpus: 24, state: unreachable }
    - { name: k2, memory: 96GiB, cpus: 24 }
    - { name: k3, memory: 96GiB, cpus: 24 }
  vms:
    - { name: a, memory: 40GiB, host: k1, ha: {} }
    - { name: b, memory: 40GiB, host: k2, ha: {} }
    - { name: c, memory: 40GiB, host: k3, ha: {} }
expected:
  problems:
    - After the loss of k2, no room is left for b; add a host, or stop other VMs.
    - After the loss of k3, no room is left for c; add a host, or stop other VMs.
