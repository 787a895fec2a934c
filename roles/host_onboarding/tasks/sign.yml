---
- name: Issue, renew, and revoke the certificates of the cluster
  kvmops.datacenter.kvm_host_trust:
    phase: sign
    name: "{{ host_onboarding_ca_host }}"
    ca_directory: "{{ host_onboarding_ca_directory }}"
    generation: "{{ host_onboarding_ca_generation }}"
    cluster: "{{ __host_onboarding_facts.managed }}"
    hosts: "{{ __kvm_step.identities }}"
    revoke: "{{ [host_onboarding_retire_host] | select }}"
    valid_days: "{{ host_onboarding_certificate_days }}"
    renew_days: "{{ host_onboarding_renew_days }}"
    uri: "{{ host_onboarding_uri | default(omit) }}"
  delegate_to: "{{ host_onboarding_ca_host }}"
  run_once: true
  vars:
    ansible_become: false
  register: __host_onboarding_signing
  tags: [configuration]
