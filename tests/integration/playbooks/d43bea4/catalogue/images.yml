---
tiny:
  src: /var/cache/kvmops-lab/guests/tiny.qcow2
  defaults:
    memory: 128
    nics: []
