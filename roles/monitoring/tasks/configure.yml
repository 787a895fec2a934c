---
- name: Configure the monitoring
  kvmops.datacenter._monitoring:
    state: "{{ 'present' if monitoring_active | bool else 'absent' }}"
    name: "{{ inventory_hostname }}"
    history_size: "{{ monitoring_history_size }}"
    metrics_directory: "{{ monitoring_metrics_directory }}"
    uri: "{{ monitoring_uri | default(omit) }}"
