---
# If the authority fails, the hosts still delete the keys and firewall rules of retired hosts.
- name: Configure the hosts with a new authority
  block:
    - name: Get the certificates
      ansible.builtin.import_tasks: sign.yml
  always:
    # If this fails on one host, no host continues. It would stop trusting the old authority.
    - name: Rotate the certificate authority
      ansible.builtin.import_tasks: rotate.yml

    - name: Configure the hosts
      ansible.builtin.import_tasks: configure.yml
