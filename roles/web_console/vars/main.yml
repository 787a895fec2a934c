---
__web_console_part: "{{ __web_console_plan.hosts[inventory_hostname] }}"
__web_console_programs:
  broker.py: "{{ lookup('ansible.builtin.file', role_path ~ '/files/broker.py', rstrip=false) }}"
  index.html: "{{ lookup('ansible.builtin.file', role_path ~ '/files/index.html', rstrip=false) }}"
  limits.py: "{{ lookup('ansible.builtin.file', role_path ~ '/files/limits.py', rstrip=false) }}"
  proxy.py: "{{ lookup('ansible.builtin.file', role_path ~ '/files/proxy.py', rstrip=false) }}"
