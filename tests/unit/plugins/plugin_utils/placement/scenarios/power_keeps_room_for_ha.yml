---
# With ha_reservation, the host that a failover needs stays on.
given:
  request: rebalance
  policy: { name: power_saving, ha_reservation: true }
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, power_management: true }
    - { name: h2, memory: 64GiB, cpus: 16, power_management: true }
    - { name: h3, memory: 64GiB, cpus: 16, power_management: true }
  vms:
    - { name: a, memory: 40GiB, host: h1, ha: {} }
    - { name: b, memory: 40GiB, host: h2, ha: {} }
expected: {}
