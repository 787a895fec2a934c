---
# A VM cannot have more vCPUs than its host has CPUs.
given:
  hosts:
    - { name: h1, memory: 256GiB, cpus: 8 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: new, memory: 8GiB, vcpus: 12 }
expected:
  explanations:
    new:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "cpus: the VM has 12 vCPUs, and the host has 8 CPUs"
