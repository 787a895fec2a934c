---
__storage_layout: "{{ storage_pools | kvmops.datacenter.cluster_pools }}"
__storage_part: "{{ __storage_plan.hosts[inventory_hostname] }}"
