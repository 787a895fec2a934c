---
- name: Clean up
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Remove the cluster
      ansible.builtin.include_role:
        name: kvmops.datacenter.ha_watchdog
      vars:
        ha_watchdog_state: absent

    - name: Check that the cluster has stopped
      ansible.builtin.command: pidof corosync pacemakerd
      changed_when: false
      register: daemons
      failed_when: daemons.rc != 1

    - name: Undefine the pool
      kvmops.datacenter.kvm_pool:
        name: mol-ha
        state: absent

    - name: Restore the settings of libvirt
      ansible.builtin.shell:
        cmd: mv /var/tmp/qemu.conf /var/tmp/qemu-lockd.conf /etc/libvirt/ && systemctl restart libvirtd
        removes: /var/tmp/qemu.conf

    - name: Delete the shared directory
      ansible.builtin.file:
        path: /srv/shared/mol-ha
        state: absent
      when: inventory_hostname == ansible_play_hosts[0]
