---
# Other VMs cannot use the huge pages.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, hugepages: { 2MiB: 56GiB } }
  vms:
    - { name: new, memory: 16GiB }
expected:
  problems:
    - "VM 'new' fits on no host: h1 (memory: the VM needs 16GiB of memory, and 8GiB is left)."
  explanations:
    new:
      reason: no host can take it
      rejected:
        h1: "memory: the VM needs 16GiB of memory, and 8GiB is left"
