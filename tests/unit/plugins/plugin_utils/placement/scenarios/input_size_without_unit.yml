---
# A size needs a unit.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: new, memory: 4096 }
expected:
  error: "vms new: memory 4096 is no text; give a size its unit, and put other values in quotes."
