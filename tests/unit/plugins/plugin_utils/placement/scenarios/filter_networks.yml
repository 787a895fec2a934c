---
# The host must have all networks of the VM.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16, networks: [lan] }
    - { name: h2, memory: 64GiB, cpus: 16, networks: [lan, dmz] }
  vms:
    - { name: new, memory: 4GiB, networks: [lan, dmz] }
expected:
  explanations:
    new:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "networks: it has no network dmz"
