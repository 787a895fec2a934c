---
- name: Verify the web console
  hosts: h2
  gather_facts: false
  tasks:
    - name: Load noVNC from an allowed address
      ansible.builtin.uri:
        url: https://h1:6080/vnc.html
        validate_certs: false

    - name: Check that an unknown token is refused
      ansible.builtin.uri:
        url: https://h1:6080/open
        method: POST
        headers:
          Authorization: Bearer unknown
        validate_certs: false
        status_code: 403

    - name: Check that the port is closed for other addresses
      ansible.builtin.wait_for:
        host: h1
        port: 6080
        state: stopped
        timeout: 10
      delegate_to: h3
