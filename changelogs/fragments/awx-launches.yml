---
security_fixes:
  - >-
    AWX - a user who could execute any job template of self-service could run code as root on all hosts, because the variables of a bulk
    launch bypass the survey. A relaunch on failed hosts could also hide hosts from a request. The playbooks ``self_service``, ``network``,
    ``storage``, and ``templates`` stop before their first connection, unless the job was launched by hand or relaunched whole. Build the
    execution environment again, set ``BULK_JOB_MAX_LAUNCH`` to 0 in AWX, and check its past workflow jobs for bulk launches by users.
  - >-
    AWX - the job templates that levels below ``admin`` can launch do not prompt for a limit, with which Ansible shows any file of the
    job. Run ``awx_setup`` again.
breaking_changes:
  - >-
    AWX - the playbooks ``network``, ``storage``, and ``templates`` refuse jobs of schedules and workflows, because levels below ``admin``
    can launch them. Use ``site`` with the job tags ``networks``, ``pools``, or ``templates`` there.
