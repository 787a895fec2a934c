---
# The other host has a pool of that name, but not the disk.
given:
  request: evacuate
  evacuate: [k1]
  policy: { overbook: true }
  hosts:
    - { name: k1, memory: 96GiB, cpus: 24, state: unreachable, pools: [{ name: local }] }
    - { name: k2, memory: 96GiB, cpus: 24, pools: [{ name: local }] }
  vms:
    - { name: a, memory: 8GiB, host: k1, ha: {}, disks: [{ pool: local }] }
expected:
  problems:
    - 'VM ''a'' fits on no host: k1 (maintenance: it did not answer); k2 (pinning: pool local is not shared, so the disk of
      the VM is lost with its host).'
  explanations:
    a:
      reason: no host can take it
      rejected:
        k1: 'maintenance: it did not answer'
        k2: 'pinning: pool local is not shared, so the disk of the VM is lost with its host'
