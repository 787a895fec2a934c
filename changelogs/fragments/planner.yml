---
bugfixes:
  - kvm_placement - restart the VMs of a dead host despite a high CPU load, and refuse those with a disk in a pool that is not shared.
  - kvm_placement - ``check_reserve`` counts the VMs of dead hosts on the others, and ``rebalance`` keeps the reserve of ``ha_reservation``.
  - kvm_placement - ``rebalance`` reports and repairs a violated ``pinned_to`` or vCPU ratio, and relieves overbooked memory against a soft rule.
  - kvm_placement - ``rebalance`` makes room for a hard rule, joins VMs with the fewest migrations, and first moves the VM that a soft rule wants to move.
  - kvm_placement - new VMs keep soft rules also with other policies than ``evenly_distributed``.
  - kvm_placement - a contradiction names all its rules, VMs, and hosts.
