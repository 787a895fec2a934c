---
security_fixes:
  - >-
    AWX - jobs check the SSH host keys of all machines but guests. AWX turns this off by default. Add these machines, including
    ``kvm_ca_host``, to ``known_hosts`` of the execution environment, and run ``awx_setup`` again.
breaking_changes:
  - >-
    AWX - ``awx_setup`` removes the variables of the inventory in AWX that the group ``all`` does not have, because a sync never removes
    them. Move variables that you entered in AWX to your repository first.
  - >-
    AWX - after ``awx_setup``, a sync fails if it cannot read a file in the directory of the inventory. It used to succeed without the
    hosts or guests of that file.
  - kvm inventory plugin - a brace that would open a template in the inventory name of a guest is replaced by ``_``. ``kvm_name`` keeps the name of the VM.
bugfixes:
  - AWX - with ansible-core 2.19 and newer, the sync finds a collection from ``collections/requirements.yml``, and no longer drops all guests.
  - kvm inventory plugin - with ansible-core 2.18, AWX can import the names of guests.
  - awx_setup - check mode works if objects do not exist yet, and no longer reports an unchanged inventory as changed.
  - "awx_setup - the survey of ``migrate`` does not offer VMs with ``state: absent``."
  - awx_setup - the teams of the level ``admin`` can launch the workflow ``kvm deploy``.
