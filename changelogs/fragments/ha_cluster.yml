---
minor_changes:
  - >-
    The role ha_watchdog and the playbook ha create or adopt a cluster of Corosync and Pacemaker with tested fencing, if ``kvm_ha`` is true.
    The playbook site includes this step, and the playbook retire removes a host from the cluster.
  - kvm_host - ``firewall.ha_addresses`` allows the ports of Corosync only for the hosts of the cluster.
