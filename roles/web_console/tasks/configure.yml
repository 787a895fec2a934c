---
- name: Configure the web console
  kvmops.datacenter._web_console:
    state: present
    name: "{{ inventory_hostname }}"
    address: "{{ __web_console_part.address }}"
    port: "{{ web_console_port }}"
    clients: "{{ __web_console_part.clients if web_console_firewall | bool else omit }}"
    certificate: "{{ __web_console_part.certificate }}"
    key: "{{ __web_console_part.key }}"
    signed: "{{ __web_console_signed[inventory_hostname] | default(omit) }}"
    generation: "{{ web_console_ca_generation }}"
    programs: "{{ __web_console_programs }}"
    uri: "{{ web_console_uri | default(omit) }}"
