---
# Tags select VMs and hosts.
given:
  hosts:
    - { name: h1, memory: 64GiB, cpus: 16 }
    - { name: h2, memory: 64GiB, cpus: 16, tags: [licensed] }
  vms:
    - { name: old, memory: 20GiB, host: h2 }
    - { name: db, memory: 8GiB, tags: [oracle] }
  affinity:
    - { type: on_hosts, vms: [tag_oracle], hosts: [tag_licensed], name: license }
expected:
  explanations:
    db:
      host: h2
      reason: no other host can take it
      rejected:
        h1: "affinity: rule 'license' excludes the host"
