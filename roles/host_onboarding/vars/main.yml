---
__host_onboarding_journal: /var/lib/kvmops-datacenter/journal
__host_onboarding_is_retired: "{{ inventory_hostname == host_onboarding_retire_host }}"
__host_onboarding_cluster: "{{ host_onboarding_hosts | reject('eq', host_onboarding_retire_host) }}"
# The facts of the preflight checks, and the part of the plan.
__host_onboarding_facts: "{{ __host_onboarding_plan.hosts[inventory_hostname] }}"
__host_onboarding_certificates: "{{ __host_onboarding_signing.host.certificates | default({}) if __kvm_step.is_signed else {} }}"
