---
- name: Remove the web console
  kvmops.datacenter._web_console:
    state: absent
    name: "{{ inventory_hostname }}"
    uri: "{{ web_console_uri | default(omit) }}"
