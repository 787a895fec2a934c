---
- name: Verify the cluster
  hosts: h2
  gather_facts: false
  tasks:
    - name: Read the status
      ansible.builtin.command: pcs status
      changed_when: false
      register: status

    - name: Check that all hosts are online and have a fence device
      ansible.builtin.assert:
        that:
          - "'Online: [ h1 h2 h3 ]' in status.stdout"
          - status.stdout.count('stonith:fence_ipmilan') == 3
        quiet: true
