---
- name: Verify the upgrade
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Read the version
      ansible.builtin.command:
        argv: [dpkg-query, --show, mol-upgrade]
      register: package
      changed_when: false

    - name: Read the hosts
      kvmops.datacenter.kvm_host_info:
      register: found

    - name: Check that the selected hosts are updated and in service
      ansible.builtin.assert:
        that:
          - package.stdout.split()[1] == ('1' if inventory_hostname == 'h3' else '2')
          - found.host.maintenance is none
          - ('mol-upgrade' in found.host.vm_names) == (inventory_hostname == 'h1')
        quiet: true
