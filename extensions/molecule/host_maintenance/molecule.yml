---
# Takes a host with two VMs out of service.
scenario:
  test_sequence: [create, prepare, converge, idempotence, verify, cleanup, destroy]
