---
# The host keeps its reserve.
given:
  policy: { reserved_memory: 4GiB }
  hosts:
    - { name: h1, memory: 32GiB, cpus: 16 }
  vms:
    - { name: new, memory: 30GiB }
expected:
  problems:
    - "VM 'new' fits on no host: h1 (memory: the VM needs 30GiB of memory, and 28GiB is left)."
  explanations:
    new:
      reason: no host can take it
      rejected:
        h1: "memory: the VM needs 30GiB of memory, and 28GiB is left"
