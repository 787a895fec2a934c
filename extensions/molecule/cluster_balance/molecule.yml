---
# Separates two VMs that a rule keeps apart.
scenario:
  test_sequence: [create, prepare, converge, idempotence, verify, cleanup, destroy]
