---
- name: Draw the networks
  when: cluster_networking_diagram | length > 0
  tags: [diagram]
  block:
    - name: Read the VMs
      kvmops.datacenter.kvm_vm_info:
        addresses: false
        uri: "{{ cluster_networking_uri | default(omit) }}"
      register: __cluster_networking_vms

    - name: Write the diagram
      ansible.builtin.template:
        src: diagram.mmd.j2
        # A relative path would refer to the directory of the playbook, which is in the collection.
        dest: "{{ cluster_networking_diagram | expanduser | realpath }}"
        mode: "0644"
      delegate_to: localhost
      vars:
        ansible_become: false
      when: inventory_hostname == __cluster_networking_active_hosts[0]

- name: Verify the logical networks
  when: >-
    __cluster_networking_has_interfaces and cluster_networking_check | bool
    and not (ansible_check_mode and __cluster_networking_changed_hosts | length > 0)
  tags: [verification]
  block:
    - name: Show the hosts that cannot be tested
      ansible.builtin.debug:
        msg: >-
          The networks to {{ cluster_networking_hosts | reject('in', ansible_play_hosts) | join(', ') }} are not verified, because these hosts
          have failed or are not part of this run.
      when: inventory_hostname == __cluster_networking_active_hosts[0] and cluster_networking_hosts is not subset(ansible_play_hosts)

    - name: Verify all hosts
      ansible.builtin.import_tasks: verify.yml
