---
# p is placed first, but q has no choice.
given:
  policy: vm_evenly_distributed
  hosts:
    - { name: k1, memory: 96GiB, cpus: 24 }
    - { name: k2, memory: 96GiB, cpus: 24 }
  vms:
    - { name: p, memory: 4GiB }
    - { name: q, memory: 4GiB }
  affinity:
    - { type: apart, vms: [p, q], hard: false }
    - { type: on_hosts, vms: [q], hosts: [k1] }
expected:
  explanations:
    p:
      host: k2
      reason: it keeps soft rules better there than on k1
    q:
      host: k1
      reason: no other host can take it
      rejected:
        k2: 'affinity: rule ''q on_hosts k1'' excludes the host'
