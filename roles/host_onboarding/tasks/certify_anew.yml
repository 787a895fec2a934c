---
# If the authority fails, the hosts still delete the keys and firewall rules of retired hosts.
- name: Configure the hosts with a new authority
  block:
    - name: Get the certificates
      ansible.builtin.import_tasks: sign.yml

    - name: Rotate the certificate authority
      ansible.builtin.import_tasks: rotate.yml
  always:
    - name: Configure the hosts
      ansible.builtin.import_tasks: configure.yml
