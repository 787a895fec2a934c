---
- name: Run the role
  hosts: h1
  gather_facts: false
  tasks:
    - name: Serve the consoles
      ansible.builtin.include_role:
        name: kvmops.datacenter.web_console
      vars:
        web_console_ca_directory: /var/lib/kvmops-lab/hosts/ca/kvm_hosts
        web_console_clients: [10.77.0.12]
