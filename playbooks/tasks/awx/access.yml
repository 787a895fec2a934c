---
- name: Read the grants, and the users, teams, and job templates of AWX
  ansible.builtin.set_fact:
    __awx_teams: >-
      {{ groups.kvm_hosts | map('extract', hostvars) | map(attribute='kvm_access', default=[]) | list
         | kvmops.datacenter._awx_teams(__awx_name, __awx_job_templates | list) }}
    __awx_users: >-
      {{ query('awx.awx.controller_api', 'users', query_params=__awx_page, return_all=true, max_objects=100000) | map(attribute='username') | list }}
    __awx_own_teams: "{{ query('awx.awx.controller_api', 'teams', query_params=__awx_own, return_all=true) }}"
    __awx_own_templates: >-
      {{ query('awx.awx.controller_api', 'job_templates', query_params=__awx_own, return_all=true, max_objects=100000) | map(attribute='name') | list }}
    __awx_members: {}
  vars:
    __awx_page: { page_size: 200 }
    __awx_own: "{{ __awx_page | combine({'description': __awx_managed}) }}"

- name: Read the members of the teams
  ansible.builtin.set_fact:
    __awx_members: "{{ __awx_members | combine({item.name: __awx_found | map(attribute='username') | list}) }}"
  vars:
    __awx_found: "{{ query('awx.awx.controller_api', 'teams/' ~ item.id ~ '/users', return_all=true, max_objects=100000) }}"
  loop: "{{ __awx_own_teams }}"
  loop_control:
    label: "{{ item.name }}"

- name: Compare them
  ansible.builtin.set_fact:
    __awx_access: "{{ __awx_teams | kvmops.datacenter._awx_access(__awx_name, __awx_job_templates.self_service.survey, __awx_current) }}"
  vars:
    __awx_current:
      users: "{{ __awx_users }}"
      teams: "{{ __awx_own_teams | map(attribute='name') | list }}"
      templates: "{{ __awx_own_templates }}"
      members: "{{ __awx_members }}"

- name: Create the teams of the grants, and delete those without one
  awx.awx.team:
    name: "{{ item }}"
    description: "{{ __awx_managed }}"
    organization: "{{ __awx_organization }}"
    state: "{{ 'absent' if item in __awx_access.old_teams else 'present' }}"
  loop: "{{ __awx_access.old_teams + __awx_teams | map(attribute='name') | list }}"

- name: Set the members of the teams of named users
  awx.awx.role:
    role: member
    target_team: "{{ item.team }}"
    users: "{{ item.users }}"
    lookup_organization: "{{ __awx_organization }}"
    state: "{{ item.state }}"
  loop: "{{ __awx_access.members }}"
  # In check mode, new teams and job templates do not exist, and the module would fail.
  when: not ansible_check_mode or item.team in __awx_members

- name: Delete the job templates of users without a grant
  awx.awx.job_template:
    name: "{{ item }}"
    organization: "{{ __awx_organization }}"
    state: absent
  loop: "{{ __awx_access.old_templates }}"

- name: Create the job templates for requests
  awx.awx.job_template:
    name: "{{ item.name }}"
    description: "{{ __awx_managed }}"
    organization: "{{ __awx_organization }}"
    project: "{{ __awx_name }}"
    playbook: kvmops.datacenter.self_service
    inventory: "{{ __awx_name }}"
    execution_environment: "{{ __awx_name }}"
    credentials: "{{ [__awx_name ~ ' machine'] + kvm_awx_credentials | default([]) }}"
    # The hosts put requests in order where that is necessary.
    allow_simultaneous: true
    # With each of these, a user could run other code, hide hosts, or read about the VMs of others.
    ask_credential_on_launch: false
    ask_execution_environment_on_launch: false
    ask_instance_groups_on_launch: false
    ask_inventory_on_launch: false
    ask_job_slice_count_on_launch: false
    ask_limit_on_launch: false
    ask_scm_branch_on_launch: false
    ask_skip_tags_on_launch: false
    ask_tags_on_launch: false
    ask_variables_on_launch: false
    ask_verbosity_on_launch: false
    verbosity: 0
    survey_enabled: true
    survey_spec: { name: request, description: "", spec: "{{ item.survey }}" }
  loop: "{{ __awx_access.templates }}"
  loop_control:
    label: "{{ item.name }}"
  register: __awx_requests

- name: Let the teams run their job templates and workflows
  awx.awx.role:
    role: execute
    team: "{{ item.name }}"
    job_templates: "{{ item.templates }}"
    workflows: "{{ item.workflows }}"
    lookup_organization: "{{ __awx_organization }}"
  loop: "{{ __awx_teams | selectattr('templates') | list }}"
  loop_control:
    label: "{{ item.name }}"
  when: >-
    not ansible_check_mode
    or (item.name in __awx_members and ([__awx_workflow] + __awx_requests.results) | rejectattr('id', 'defined') | list | length == 0)

- name: Let each user run a job template that no other user can read
  awx.awx.role:
    role: execute
    user: "{{ item.user }}"
    job_template: "{{ item.name }}"
    lookup_organization: "{{ __awx_organization }}"
  loop: "{{ __awx_access.templates | selectattr('user') | list }}"
  loop_control:
    label: "{{ item.user }}"
  when: not ansible_check_mode or item.name in __awx_own_templates

- name: Name the users whom AWX does not know
  ansible.builtin.debug:
    msg: "{{ __awx_access.unknown | join(', ') }}: no such user in AWX; run this playbook again after their first login."
  when: __awx_access.unknown | length > 0
