---
# Adopts three hosts that already have libvirt and a VM.
scenario:
  test_sequence: [create, prepare, converge, idempotence, verify, cleanup, destroy]
