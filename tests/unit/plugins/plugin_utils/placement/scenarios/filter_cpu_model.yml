---
# The host must provide the CPU model.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, cpu_models: [Haswell] }
    - { name: h2, memory: 64GiB, cpus: 16, cpu_models: [Haswell, Icelake-Server] }
  vms:
    - { name: new, memory: 4GiB, cpu_model: Icelake-Server }
expected:
  explanations:
    new:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "cpu_model: it cannot provide the CPU model Icelake-Server"
