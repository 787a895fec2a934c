---
__cluster_upgrade_turn: "{{ __cluster_upgrade_plan.hosts[inventory_hostname] | default({}) }}"
