---
minor_changes:
  - All playbooks stop in their first task if ansible-core is older than 2.18.
bugfixes:
  - onboard, ha, site - the playbooks work with ansible-core 2.18.
  - kvm_host_network - with ``become`` and ansible-core 2.18, the task waits for the rollback of an unreachable host.
  - vm_fleet - check mode and batches work with ansible-core 2.18.
  - host_onboarding - an AWX job refuses to keep the certificate authority on ``localhost``, where its key would be lost
    after the job. Set ``kvm_ca_host``.
  - awx_setup, network - tasks on the control node ignore ``ansible_become`` of the inventory.
