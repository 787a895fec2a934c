---
# If one VM fits nowhere, the request fails.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: huge, memory: 80GiB }
    - { name: small, memory: 2GiB }
expected:
  problems:
    - "VM 'huge' fits on no host: h1, h2 (memory: the VM needs 80GiB of memory, and 64GiB is left)."
  explanations:
    huge:
      reason: no host can take it
      rejected:
        h1: "memory: the VM needs 80GiB of memory, and 64GiB is left"
        h2: "memory: the VM needs 80GiB of memory, and 64GiB is left"
    small:
      host: h1
      reason: load is 3.1 as on h2, and its name comes first
