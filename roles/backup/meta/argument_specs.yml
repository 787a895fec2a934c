---
argument_specs:
  main:
    short_description: Back up VMs on a schedule
    description:
      - Installs a systemd timer on each host for each policy with a schedule. The timers need no control node.
    version_added: 1.0.0
    author:
      - KVM Ops
    options:
      backup_policies:
        description:
          - Which VMs are backed up, where to, and when. For each target, a VM gets the first policy that selects it.
          - An empty list removes the timers. Backups are never removed with their policy.
          - Inventory variable C(kvm_backup_policies).
        type: list
        elements: dict
        default: []
        options:
          name:
            description: Name of the policy and of its timer.
            type: str
            required: true
          select:
            description: Names of VMs, patterns such as C(web*), tags, or groups such as C(fleet_shop). The default is all VMs.
            type: raw
          target:
            description: Directory or pool for the backups. The default is I(backup_default_target).
            type: str
          schedule:
            description: Calendar event of systemd in the time zone of the host, such as C(daily) or C(Sun 04:00).
            type: str
          keep:
            description: The backups to keep. The default is all.
            type: dict
            options:
              last: {description: Number of backups., type: int}
              daily: {description: Number of days., type: int}
              weekly: {description: Number of weeks., type: int}
              monthly: {description: Number of months., type: int}
              yearly: {description: Number of years., type: int}
          bandwidth:
            description: Most bytes per second that each host copies, such as C(100MiB).
            type: str
          exclude_disks:
            description: Names or targets of disks that are not backed up.
            type: list
            elements: str
          max_increments:
            description: Number of increments after which a disk gets a full backup again. The default is 30.
            type: int
          quiesce:
            description: C(false) does not freeze the file systems of guests.
            type: bool
          scratch:
            description: Local directory for the blocks that a guest overwrites during its backup.
            type: str
      backup_default_target:
        description:
          - Directory or pool for backups whose policy has no target. The default is the pool with the role C(backup).
          - Inventory variable C(kvm_backup_target).
        type: str
      backup_storage_pools:
        description:
          - Storage pools as for the role C(storage). Only their names, roles, and targets are used.
          - Inventory variable C(kvm_pools).
        type: list
        elements: dict
        default: []
      backup_hosts:
        description: Inventory names of all hosts of the cluster. The default is the hosts of the play.
        type: list
        elements: str
      backup_uri:
        description:
          - libvirt URI on each host.
          - Inventory variable C(kvm_uri).
        type: str
