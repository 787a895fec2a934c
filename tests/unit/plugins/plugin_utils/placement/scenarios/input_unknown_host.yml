---
# The host of a VM must be in the list.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 4GiB, host: h9 }
expected:
  error: "VM 'a': host 'h9' is not in hosts; add it, or correct the name."
