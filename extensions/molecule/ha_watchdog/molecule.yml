---
# Creates a cluster of three hosts that are fenced through their BMCs, and removes it.
scenario:
  test_sequence: [syntax, create, prepare, converge, idempotence, verify, cleanup, destroy]
