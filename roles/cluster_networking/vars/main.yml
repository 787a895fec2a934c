---
__cluster_networking_part: "{{ __cluster_networking_plan.hosts[inventory_hostname] }}"
__cluster_networking_libvirt_networks: "{{ __cluster_networking_part.libvirt_networks | default([]) + cluster_networking_virtual_networks }}"
