---
# 48GiB are free on the other hosts, but not on one of them.
given:
  request: check_reserve
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
    - { name: h3, memory: 64GiB, cpus: 16 }
  vms:
    - { name: db, memory: 32GiB, host: h1, ha: {} }
    - { name: b, memory: 40GiB, host: h2 }
    - { name: c, memory: 40GiB, host: h3 }
expected:
  problems:
    - After the loss of h1, no room is left for db; add a host, or stop other VMs.
