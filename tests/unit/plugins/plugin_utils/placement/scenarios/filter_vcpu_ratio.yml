---
# The ratio of vCPUs to CPUs is limited.
given:
  policy: { vcpu_to_physical_cpu_ratio: 2 }
  hosts:
    - { name: h1, memory: 64GiB, cpus: 4 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: a, memory: 2GiB, host: h1, vcpus: 4 }
    - { name: b, memory: 2GiB, host: h1, vcpus: 4 }
    - { name: c, memory: 40GiB, host: h2 }
    - { name: new, memory: 2GiB }
expected:
  explanations:
    new:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "cpus: it would have 9 vCPUs, and the limit is 8"
