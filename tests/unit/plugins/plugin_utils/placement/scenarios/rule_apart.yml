---
# VMs that must be apart use the fuller host, too.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16 }
  vms:
    - { name: db, memory: 40GiB, host: h1 }
    - { name: web1, memory: 4GiB }
    - { name: web2, memory: 4GiB }
  affinity:
    - { type: apart, vms: [web*], name: web }
expected:
  explanations:
    web1:
      host: h2
      reason: load is 6.2 there, and would be 68.8 on h1
    web2:
      host: h1
      reason: no other host can take it
      rejected:
        h2: "affinity: rule 'web' keeps the VM away from web1"
