---
minor_changes:
  - kvm_host_watchdog, ha_watchdog - configure the watchdog of a host for systemd, or for sbd with or without shared disks.
