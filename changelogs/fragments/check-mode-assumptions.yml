---
bugfixes:
  - >-
    playbooks - check mode and ``drift`` refuse a missing network, bridge, security group, pool, volume, template, or cluster, unless the same
    run would create it. A run that also has plays of your own only warns.
  - site - check mode places new VMs also on the hosts that get their network in the same run.
