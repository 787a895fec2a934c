---
bugfixes:
  - kvm_host_network - a change that would remove or interrupt an address or an interface of Corosync is refused. It caused the fencing of the host.
