---
# The CPU load with the VM must not exceed high_utilization.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, cpu_usage: 70 }
  vms:
    - { name: new, memory: 4GiB, vcpus: 4, cpu_usage: 50 }
expected:
  problems:
    - "VM 'new' fits on no host: h1 (load: its CPU load would be 82.5 %, and the limit is 80 %)."
  explanations:
    new:
      reason: no host can take it
      rejected:
        h1: "load: its CPU load would be 82.5 %, and the limit is 80 %"
