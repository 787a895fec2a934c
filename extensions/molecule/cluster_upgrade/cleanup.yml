---
- name: Clean up
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Delete the VM
      kvmops.datacenter.kvm_vm:
        name: mol-upgrade
        state: absent

    - name: Remove the package
      ansible.builtin.command:
        argv: [dpkg, --purge, mol-upgrade]
      changed_when: true

    - name: Delete the repository
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop: [/etc/apt/sources.list.d/mol-upgrade.list, /var/tmp/mol-upgrade]
