---
# A libvirt hook, so that libvirt refuses to start VMs.
__host_maintenance_file: /etc/libvirt/hooks/qemu.d/kvmops-maintenance
__host_maintenance_part: "{{ __host_maintenance_moves.hosts[inventory_hostname] }}"
__host_maintenance_options: "{{ {'trash_days': host_maintenance_trash_days | int} | combine(host_maintenance_migration) }}"
