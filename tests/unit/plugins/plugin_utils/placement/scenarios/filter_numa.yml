---
# Each node of h1 has a VM, and no room for a third.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, numa_nodes: [{ memory: 32GiB, cpus: 8 }, { memory: 32GiB, cpus: 8 }] }
    - { name: h2, memory: 64GiB, cpus: 16, numa_nodes: [{ memory: 32GiB, cpus: 8 }, { memory: 32GiB, cpus: 8 }] }
  vms:
    - { name: a, memory: 20GiB, host: h1, single_numa_node: true }
    - { name: b, memory: 20GiB, host: h1, single_numa_node: true }
    - { name: c, memory: 42GiB, host: h2 }
    - { name: new, memory: 20GiB, single_numa_node: true }
expected:
  explanations:
    new:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "numa: no NUMA node has 20GiB and 1 CPUs for the VM"
