---
- name: Issue the certificates of the web console
  kvmops.datacenter.kvm_host_trust:
    phase: sign
    name: "{{ web_console_ca_host }}"
    ca_directory: "{{ web_console_ca_directory }}"
    generation: "{{ web_console_ca_generation }}"
    hosts: "{{ __kvm_step.identities }}"
    valid_days: "{{ web_console_certificate_days }}"
    renew_days: "{{ web_console_renew_days }}"
    uri: "{{ web_console_uri | default(omit) }}"
  delegate_to: "{{ web_console_ca_host }}"
  run_once: true
  vars:
    ansible_become: false
  register: __web_console_signing

- name: Configure the web console with its certificate
  ansible.builtin.import_tasks: configure.yml
  vars:
    __web_console_signed: "{{ __web_console_signing.host.certificates }}"
