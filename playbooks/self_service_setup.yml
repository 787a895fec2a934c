---
# Installs the command kvm-request and its rule for sudo on the control node. docs/self-service.md describes both.
- name: Install the command for the requests of users
  hosts: localhost
  gather_facts: false
  vars:
    __kvm_grants: "{{ groups.get('kvm_hosts', []) | map('extract', hostvars) | map(attribute='kvm_access', default=[]) | list }}"
    __kvm_users: "{{ __kvm_grants | kvmops.datacenter._sudo_users }}"
    __kvm_inventory: "{{ kvm_self_service_inventory | default(ansible_inventory_sources) }}"
    __kvm_collections: "{{ query('ansible.builtin.config', 'COLLECTIONS_PATHS') | flatten | select('directory') | list }}"
    __kvm_config: "{{ {'ANSIBLE_CONFIG': ansible_config_file} if ansible_config_file else {} }}"
    __kvm_settings:
      format: 1
      python: "{{ ansible_playbook_python }}"
      inventory: "{{ [__kvm_inventory] | flatten }}"
      environment: >-
        {{ {'ANSIBLE_COLLECTIONS_PATH': __kvm_collections | join(':')} | combine(__kvm_config, kvm_self_service_environment | default({})) }}
      trusted: "{{ [ansible_playbook_python, playbook_dir] + __kvm_collections + __kvm_config.values() | list }}"
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Check the variables
      ansible.builtin.fail:
        msg: >-
          The inventory must have hosts in the group kvm_hosts, and consist of files and directories with absolute paths; correct
          -i or kvm_self_service_inventory. Nothing was changed.
      when: not groups.get('kvm_hosts') or __kvm_settings.inventory | select('abs') | select('exists') | list != __kvm_settings.inventory

    - name: Install the command
      when: __kvm_users | length > 0
      block:
        - name: Write the settings
          ansible.builtin.copy:
            content: "{{ __kvm_settings | to_nice_json }}\n"
            dest: /etc/kvm-request.json
            owner: root
            mode: "0600"

        - name: Copy the command
          ansible.builtin.copy:
            # With -I, Python ignores the environment and the directory of the caller.
            content: "#!/usr/bin/python3 -I\n{{ lookup('ansible.builtin.file', 'kvm_request.py', rstrip=false) }}"
            dest: /usr/local/bin/kvm-request
            owner: root
            group: "0"
            mode: "0755"

        - name: Check that only root can change what the command runs
          ansible.builtin.command: /usr/local/bin/kvm-request --verify
          environment:
            SUDO_UID: "0"
          changed_when: false

        - name: Allow the users of the grants to run it
          ansible.builtin.copy:
            content: |
              # Written by kvmops.datacenter.self_service_setup.
              Defaults!/usr/local/bin/kvm-request env_reset, !setenv
              {{ __kvm_users | join(', ') }} ALL = (root) NOPASSWD:NOSETENV: /usr/local/bin/kvm-request
            dest: /etc/sudoers.d/kvm-request
            owner: root
            group: "0"
            mode: "0440"
            validate: /usr/sbin/visudo -cf %s

    - name: Remove the command, because no grant names anybody
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop: [/etc/sudoers.d/kvm-request, /usr/local/bin/kvm-request, /etc/kvm-request.json]
      when: __kvm_users | length == 0
