---
# Updates a package on two of three hosts, of which one has a VM.
scenario:
  test_sequence: [create, prepare, converge, idempotence, verify, cleanup, destroy]
