---
# A device can only be in one running VM.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, devices: [gpu] }
    - { name: h2, memory: 64GiB, cpus: 16, devices: [gpu, gpu] }
  vms:
    - { name: a, memory: 4GiB, host: h1, devices: [gpu] }
    - { name: b, memory: 32GiB, host: h2, devices: [gpu] }
    - { name: new, memory: 4GiB, devices: [gpu] }
expected:
  explanations:
    new:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "devices: the VM needs 1 of device gpu, and 0 of 1 is free"
