---
# Creates the job templates in vars/declarations.yml, and all that they need, in AWX. Requires the collection awx.awx, see docs/awx.md.
- name: Set up AWX
  hosts: localhost
  gather_facts: false
  vars_files: [vars/declarations.yml]
  vars:
    # sudo would remove the environment variables with the URL and the token of AWX.
    ansible_become: false
    __awx_name: "{{ kvm_awx_name | default('kvm') }}"
    __awx_organization: "{{ kvm_awx_organization | default('Default') }}"
    # Identifies the teams and job templates that follow the grants.
    __awx_managed: Follows kvm_access of {{ __awx_name }} in {{ __awx_organization }}.
    __awx_templates_exist: "{{ not ansible_check_mode or __awx_templates.results | rejectattr('id', 'defined') | list | length == 0 }}"
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Check the variables
      ansible.builtin.fail:
        msg: >-
          kvm_awx_project_url, kvm_awx_image, a readable kvm_awx_ssh_key_file, and hosts in the group kvm_hosts are required; set the
          variables for the group all. Nothing was changed.
      when: >-
        not (kvm_awx_project_url | default('') and kvm_awx_image | default('') and groups.get('kvm_hosts')
             and kvm_awx_ssh_key_file | default('') | expanduser is file)

    - name: Read the choices of the surveys from the inventory
      ansible.builtin.set_fact:
        __awx_choices: "{{ __awx_choices | default({}) | combine({item: __awx_entries | kvmops.datacenter._awx_choices(item)}) }}"
      vars:
        __awx_entries: "{{ groups.kvm_hosts | map('extract', hostvars) | selectattr(item, 'defined') | map(attribute=item) | flatten }}"
      loop: [kvm_vm_pools, kvm_templates, kvm_vms]

    - name: Create the execution environment
      awx.awx.execution_environment:
        name: "{{ __awx_name }}"
        organization: "{{ __awx_organization }}"
        image: "{{ kvm_awx_image }}"
      register: __awx_environment

    # AWX does not pass machine credentials to inventory plugins.
    - name: Create the credential type for the inventory plugin
      awx.awx.credential_type:
        name: KVM inventory
        kind: cloud
        inputs:
          fields:
            - { id: ssh_key_data, label: SSH private key, type: string, format: ssh_private_key, secret: true, multiline: true }
          required: [ssh_key_data]
        injectors:
          file:
            template: "{{ '{{ ssh_key_data }}' }}"
          env:
            KVM_INVENTORY_KEY_FILE: "{{ '{{ tower.filename }}' }}"
      register: __awx_credential_type

    - name: Create the credentials
      awx.awx.credential:
        name: "{{ __awx_name }} {{ item.name }}"
        organization: "{{ __awx_organization }}"
        credential_type: "{{ item.type }}"
        # AWX does not return secrets. The checksum causes an update if the key has changed.
        description: Key with checksum {{ (__awx_key | hash('sha256'))[:16] }}
        update_secrets: false
        inputs:
          ssh_key_data: "{{ __awx_key }}"
      vars:
        __awx_key: "{{ lookup('ansible.builtin.file', kvm_awx_ssh_key_file | expanduser | realpath, rstrip=false) }}"
      loop:
        - { name: machine, type: Machine }
        - { name: inventory, type: KVM inventory }
      when: not ansible_check_mode or __awx_credential_type.id is defined
      register: __awx_credentials
      no_log: true

    - name: Create the project
      awx.awx.project:
        name: "{{ __awx_name }}"
        organization: "{{ __awx_organization }}"
        scm_type: git
        scm_url: "{{ kvm_awx_project_url }}"
        scm_update_on_launch: true
        credential: "{{ kvm_awx_project_credential | default(omit) }}"
        # Otherwise, AWX only accepts files of the project as playbooks, and no playbooks of collections.
        allow_override: true
      register: __awx_project

    - name: Compare the variables of the group all with those in AWX
      kvmops.datacenter._awx_variables:
        inventories: "{{ query('awx.awx.controller_api', 'inventories', query_params={'name': __awx_name, 'organization__name': __awx_organization}) }}"
      register: __awx_variables
      no_log: true

    - name: Name the variables that only AWX has
      ansible.builtin.debug:
        msg: "{{ __awx_variables.removed | join(', ') }}: not set for the group all of the inventory, and therefore removed from AWX."
      when: __awx_variables.removed | length > 0

    - name: Create the inventory
      awx.awx.inventory:
        name: "{{ __awx_name }}"
        organization: "{{ __awx_organization }}"
        # Otherwise, check mode always reports a change.
        kind: ""
        variables: "{{ __awx_variables.json | string }}"
      register: __awx_inventory
      no_log: true

    # The modules fail if an object that they refer to does not exist. Check mode returns no ID for an object that it would create.
    - name: End check mode if the other objects cannot be compared
      when:
        - ansible_check_mode
        - ([__awx_environment, __awx_project, __awx_inventory] + __awx_credentials.results) | rejectattr('id', 'defined') | list | length > 0
      block:
        - name: Explain the end
          ansible.builtin.debug:
            msg: Check mode ends here, because the job templates and all further objects need objects that do not exist yet.

        - name: End the play
          ansible.builtin.meta: end_play

    - name: Create the inventory source
      awx.awx.inventory_source:
        name: "{{ __awx_name }} hosts and guests"
        organization: "{{ __awx_organization }}"
        inventory: "{{ __awx_name }}"
        source: scm
        source_project: "{{ __awx_name }}"
        source_path: "{{ kvm_awx_inventory_path | default('inventory') }}"
        source_vars:
          # AWX only sets ANSIBLE_COLLECTIONS_PATHS for a sync, which ansible-core 2.19 and newer ignore.
          ANSIBLE_COLLECTIONS_PATH: >-
            /runner/requirements_collections:~/.ansible/collections:/usr/share/ansible/collections:/usr/share/automation-controller/collections
          # Otherwise, a sync that cannot read a file succeeds, and deletes the hosts or guests of that file.
          ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED: "true"
        credential: "{{ __awx_name }} inventory"
        execution_environment: "{{ __awx_name }}"
        overwrite: true
        overwrite_vars: true
        # Each job of the workflow needs the VMs and addresses that exist after the previous job.
        update_on_launch: true
        update_cache_timeout: 0

    - name: Create the job templates
      awx.awx.job_template:
        name: "{{ __awx_name }} {{ item }}"
        description: "{{ __awx_job_templates[item].description }}"
        organization: "{{ __awx_organization }}"
        project: "{{ __awx_name }}"
        playbook: kvmops.datacenter.{{ item }}
        inventory: "{{ __awx_name }}"
        execution_environment: "{{ __awx_name }}"
        credentials: "{{ [__awx_name ~ ' machine'] + kvm_awx_credentials | default([]) }}"
        diff_mode: true
        ask_job_type_on_launch: true
        # With the limit @FILE, Ansible shows the lines of that file, such as a credential, before any task.
        ask_limit_on_launch: "{{ not __awx_job_templates[item].delegated | default(false) }}"
        survey_enabled: true
        survey_spec:
          name: "{{ item }}"
          description: "{{ __awx_job_templates[item].description }}"
          # A question without choices could not be answered, so it accepts text.
          spec: >-
            {%- set spec = [] -%}
            {%- for variable, question in __awx_job_templates[item].survey.items() -%}
            {%- set defaults = {'variable': variable, 'question_description': 'Sets ' ~ variable ~ '.', 'required': false} -%}
            {%- set _ = spec.append(defaults | combine(question, {'type': 'text'} if question.get('choices') == [] else {})) -%}
            {%- endfor -%}
            {{ spec }}
      loop: "{{ __awx_job_templates | list }}"
      register: __awx_templates

    - name: Create the workflow
      awx.awx.workflow_job_template:
        name: "{{ __awx_name }} deploy"
        description: Create the VMs, wait for their guests, and configure them.
        organization: "{{ __awx_organization }}"
        workflow_nodes:
          - identifier: provision
            unified_job_template: { name: "{{ __awx_name }} provision", type: job_template }
            related: { success_nodes: [identifier: wait] }
          - identifier: wait
            unified_job_template: { name: "{{ __awx_name }} wait", type: job_template }
            related: { success_nodes: [identifier: configure] }
          - identifier: configure
            unified_job_template: { name: "{{ __awx_name }} configure", type: job_template }
      when: __awx_templates_exist
      register: __awx_workflow

    - name: Give the levels of kvm_access to teams and users
      ansible.builtin.include_tasks: tasks/awx/access.yml
      when: groups.kvm_hosts | map('extract', hostvars) | selectattr('kvm_access', 'defined') | list | length > 0

    - name: Create the schedules
      awx.awx.schedule:
        name: "{{ item.name }}"
        organization: "{{ __awx_organization }}"
        unified_job_template: "{{ __awx_name }} {{ item.job_template }}"
        rrule: DTSTART:20260101T030000Z RRULE:{{ item.rule }}
        job_type: "{{ item.job_type | default(omit) }}"
        enabled: "{{ item.enabled | default(omit) }}"
      loop: "{{ __awx_schedules }}"
      loop_control:
        label: "{{ item.name }}"
      when: __awx_templates_exist
