---
# Creates a cluster of three hosts that are fenced through their BMCs, and removes it.
scenario:
  test_sequence: [create, prepare, converge, idempotence, verify, cleanup, destroy]
