---
# A pinned VM goes to its host, and the others make room.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: free, memory: 48GiB }
    - { name: pinned, memory: 32GiB, pinned_to: [h1] }
expected:
  explanations:
    free:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "memory: the VM needs 48GiB of memory, and 32GiB is left"
    pinned:
      host: h1
      reason: no other host can take it
      rejected:
        h2: "pinning: the VM is pinned to h1"
