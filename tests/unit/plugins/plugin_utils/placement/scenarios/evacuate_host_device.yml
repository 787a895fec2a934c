---
# A running VM with a device cannot leave.
given:
  request: evacuate
  evacuate: [h1]
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, devices: [gpu] }
    - { name: h2, memory: 64GiB, cpus: 16, devices: [gpu] }
  vms:
    - { name: a, memory: 8GiB, host: h1, devices: [gpu] }
expected:
  problems:
    - >-
      VM 'a' fits on no host: h1 (maintenance: it is in maintenance); h2 (devices: a VM with host devices cannot migrate while
      it runs).
  explanations:
    a:
      reason: no host can take it
      rejected:
        h1: "maintenance: it is in maintenance"
        h2: "devices: a VM with host devices cannot migrate while it runs"
