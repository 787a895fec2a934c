---
# Huge pages of the right size must be free.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16, hugepages: { 1GiB: 8GiB } }
    - { name: h3, memory: 64GiB, cpus: 16, hugepages: { 1GiB: 32GiB } }
  vms:
    - { name: new, memory: 16GiB, hugepage_size: 1GiB }
expected:
  explanations:
    new:
      host: h3
      reason: no other host can take it
      rejected:
        h1: "hugepages: it has no pages of 1GiB"
        h2: "hugepages: the VM needs 16GiB in pages of 1GiB, and 8GiB is left"
