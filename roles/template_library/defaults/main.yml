---
template_library_templates: []
template_library_pools: []
template_library_catalog: []
template_library_hosts: "{{ ansible_play_hosts_all }}"
template_library_peer_uris: {}
template_library_trash_days: 3
