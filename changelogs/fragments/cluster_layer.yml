---
minor_changes:
  - playbooks - ``kvm_select`` selects VMs in all playbooks, and each playbook ends with a summary of its changes.
  - roles - plan once on the control node, so that the time of a run is linear in hosts and VMs.
bugfixes:
  - network, storage - no host is changed if one host refuses a network, a pool, or a security group.
  - power - refuse to stop a host if the other hosts would lose the quorum.
  - snapshot, power - refuse a word that is both a VM and a tag of other VMs.
  - templates - a name in ``kvm_only_templates`` that matches nothing is an error.
