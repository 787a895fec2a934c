---
# All hosts complete a step before the next one begins, so that they accept each other at any time.
- name: Rotate the certificate authority
  tags: [configuration]
  when: __host_onboarding_signing.host.rotation | default(false)
  any_errors_fatal: true
  block:
    - name: Install the new authority
      kvmops.datacenter.kvm_host_trust:
        phase: trust
        name: "{{ inventory_hostname }}"
        certificate: "{{ __host_onboarding_certificates[inventory_hostname] }}"
        rotation: authority
        uri: "{{ host_onboarding_uri | default(omit) }}"

    - name: Install the new certificate
      kvmops.datacenter.kvm_host_trust:
        phase: trust
        name: "{{ inventory_hostname }}"
        certificate: "{{ __host_onboarding_certificates[inventory_hostname] }}"
        rotation: certificate
        uri: "{{ host_onboarding_uri | default(omit) }}"
