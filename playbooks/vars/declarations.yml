---
# The variables that only playbooks use, in the format of an argument spec, by section of docs/inventory.md.
# Their job templates follow at the end.
# After a change, run: python -m tools.index
onboarding:
  kvm_manage_hosts:
    description: Install and configure the hosts. Set it to `false` if they are set up by other means.
    type: bool
    default: true
  kvm_ca_directory:
    description: Directory of the certificate authority on that machine. Each cluster has a subdirectory.
    type: str
    default: ~/.local/share/kvmops/ca
  kvm_retire_host:
    description: 'Playbook `retire`: the host to remove from its cluster.'
    type: str
  kvm_retire_unreachable:
    description: 'Playbook `retire`: do not connect to this host, because it has failed.'
    type: bool
    default: false

registration:
  kvm_invite_valid_for:
    description: Seconds until an invitation expires, at most 30 days.
    type: int
    default: 10800
  kvm_invite_dest:
    description: Directory on the control node for the texts of an invitation. If it is set, the output has no token.
    type: str
  kvm_invite_address:
    description: Name or address at which the new host reaches the receiver. The default is the one that Ansible uses.
    type: str
  kvm_invite_port:
    description: SSH port of the receiver for the new host. The default is the one that Ansible uses.
    type: int
  kvm_invite_user:
    description: Account for Ansible on the new host. The default is that of the first host of `kvm_hosts`.
    type: str
  kvm_invite_authorized_keys:
    description: Public SSH keys that can log in to this account. The default is the keys of the control node.
    type: list
    elements: str
  kvm_invite_list:
    description: List the invitations, and create none.
    type: bool
    default: false
  kvm_invite_revoke:
    description: IDs of the invitations to revoke, or `all` for the unused ones.
    type: list
    elements: str
  kvm_approve_fingerprints:
    description: Fingerprints of the hosts to approve.
    type: list
    elements: str
  kvm_approve_reject:
    description: Fingerprints or IDs of the requests to reject.
    type: list
    elements: str
  kvm_approve_name:
    description: Inventory name of the approved host. The default is its host name.
    type: str
  kvm_approve_address:
    description: Name or address at which Ansible reaches the approved host. The default is the source of its request.
    type: str
  kvm_approve_group:
    description: Group of the approved hosts. It is required if the inventory has several clusters.
    type: str
  kvm_approve_dest:
    description: Directory for their inventory files. The default is the first inventory source that is a directory.
    type: str
  kvm_approve_onboard:
    description: Also onboard the clusters of the approved hosts.
    type: bool
    default: false

high_availability:
  kvm_ha:
    description: Join the hosts of the group `kvm_cluster` into a [cluster](ha-cluster.md). This needs `kvm_lock_pool`.
    type: bool
    default: false

recovery:
  kvm_recover_host:
    description: The lost host.
    type: str
  kvm_recover_host_is_off:
    description: Confirm that the host is off. This is not needed if Pacemaker has fenced it.
    type: bool
    default: false
  kvm_recover_discard:
    description: VMs of the host whose records are deleted instead. Their disks are kept.
    type: raw
  kvm_recover_timeout:
    description: Seconds to wait until the storage has released the locks of the host.
    type: int
    default: 180

templates:
  kvm_peer_uri:
    description: 'Host variable: libvirt URI under which the other hosts reach this host, such as `qemu+ssh://root@10.0.1.11/system`. Migrations
      to the host use it, also those of Pacemaker; their default is SSH to its `ansible_host` or name. If the first host of a cluster has the
      variable, only that host imports templates into local pools, and the others copy them from there.'
    type: str

vms:
  kvm_fleet_name:
    description: Name of the fleet. It is stored in the metadata of each VM. The default is the name of the cluster.
    type: str
  kvm_trash_days:
    description: Days that deleted VMs, disks, and templates stay in the [trash](never-deleted.md#the-trash). `0` deletes them at once.
    type: int
    default: 3
  kvm_undelete_force:
    description: 'Playbook `undelete`: also restore VMs with missing or changed disks.'
    type: bool
    default: false

guests:
  kvm_wait_for:
    description: 'Condition of the playbook `wait`: `ip`, `agent`, or `ssh`. It applies to the running VMs in `kvm_select` or `kvm_vms` that have
      a network interface.'
    type: str
    default: ssh
  kvm_wait_timeout:
    description: Maximum time in seconds to wait for a guest.
    type: int
    default: 300
  kvm_guest_roles:
    description: 'Variable of [guests](guests.md): list of roles that the playbook `configure` applies.'
    type: list
  kvm_guest_command:
    description: 'Playbook `guest`: the program with its arguments, as a list or as in a shell. No shell runs it.'
    type: raw
  kvm_guest_encoding:
    description: Encoding of its output, such as `cp850` for Windows. The default is UTF-8.
    type: str
  kvm_guest_timeout:
    description: Seconds to wait for it. The default is 120.
    type: int

selection:
  kvm_select:
    description: The VMs of a run.
    type: raw
  kvm_only_guests:
    description: Earlier name of `kvm_select` for the playbook `configure`.
    type: raw
  kvm_migrate_vms:
    description: Earlier name of `kvm_select` for the playbook `migrate`.
    type: raw
  kvm_power_vms:
    description: Earlier name of `kvm_select` for the playbook `power`.
    type: raw
  kvm_snapshot_vms:
    description: Earlier name of `kvm_select` for the playbook `snapshot`.
    type: raw
  kvm_only_hosts:
    description: Hosts for the playbooks `report` and `upgrade`, by name or pattern, instead of all.
    type: raw

power:
  kvm_power_state:
    description: '`running`, `stopped`, `restarted`, or `reset`. A reset is hard, and skips VMs that are stopped or saved.'
    type: str
    choices:
      - running
      - stopped
      - restarted
      - reset
  kvm_power_include_hosts:
    description: Also [start, shut down, or reboot](maintenance.md#shut-down-and-restart-hosts) the hosts in `kvm_select`.
    type: bool
    default: false
  kvm_power_management:
    description: 'Host variable: with `false`, [power saving](power-saving.md) switches the host neither off nor on.'
    type: bool
    default: true
  kvm_power_timeout:
    description: Maximum time in seconds for a host to boot after it was switched on, or to shut down for power saving.
    type: int
    default: 900

drill:
  kvm_drill_windows:
    description: 'Maintenance windows in the time of the hosts: `02:00-04:00`, `Sat 22:00-02:00`, or `2027-01-30 08:00-12:00`.'
    type: list
  kvm_drill_force:
    description: Also run outside the windows.
    type: bool
    default: false
  kvm_drill_failure:
    description: '`qemu`, `libvirtd`, `power`, or `link`.'
    type: str
  kvm_drill_vm:
    description: VM whose QEMU process is killed.
    type: str
  kvm_drill_host:
    description: Host that fails.
    type: str
  kvm_drill_interfaces:
    description: Interfaces of this host that fail. Each must have an IP address.
    type: list
  kvm_drill_duration:
    description: Seconds for which the interfaces fail.
    type: int
    default: 60
  kvm_drill_timeout:
    description: Maximum time in seconds for the recovery, including the boot of a fenced host.
    type: int
    default: 900
  kvm_drill_report:
    description: Path of the report on the control node. The output also has the report. The default is a file with the time in its name, in the
      current directory.
    type: str

desktops:
  kvm_assign_pool:
    description: Pool from which the playbook `assign` gives VMs to users.
    type: str
  kvm_assign_users:
    description: Names of the users, as a list or as text with commas.
    type: raw
  kvm_assign_number:
    description: Number of VMs of each user. `0` takes them back.
    type: int
    default: 1

snapshots:
  kvm_snapshot_state:
    description: '`present`, `reverted`, `absent`, or `listed`. If not set, the snapshots are listed.'
    type: str
  kvm_snapshot_name:
    description: Name of the snapshot.
    type: str
  kvm_snapshot_series:
    description: Series of snapshots that are named after their time.
    type: str
  kvm_snapshot_keep:
    description: Number of the newest snapshots of the series to keep.
    type: int
  kvm_snapshot_older_than:
    description: Minimum age of the snapshots of the series that are deleted, such as `30d`.
    type: str
  kvm_snapshot_memory:
    description: Include the memory of running VMs.
    type: bool
    default: false
  kvm_snapshot_quiesce:
    description: Freeze the guests, so that all snapshots are from the same point in time.
    type: bool
    default: false
  kvm_snapshot_thaw_after:
    description: Time in seconds after which a host thaws its guests in any case.
    type: int
    default: 30

history:
  kvm_monitoring:
    description: '`true` records the [history and the events](monitoring.md) of a host, and `false` removes the services.'
    type: bool

backups:
  kvm_backup_state:
    description: 'Playbook `backup`: `present` creates backups. The other states are `verified`, `pruned`, and `listed`.'
    type: str
    default: present
  kvm_backup_policy:
    description: 'Playbook `backup`: apply only the policy with this name.'
    type: str
  kvm_backup_full:
    description: 'Playbook `backup`: create full backups.'
    type: bool
    default: false
  kvm_backup_boot:
    description: 'Playbook `backup`: to verify a VM, also boot a copy of its newest backup.'
    type: bool
    default: false
  kvm_backup_protected:
    description: 'Playbook `backup`: keep the new backups from being removed.'
    type: bool
    default: false
  kvm_backup_take_over:
    description: 'Playbook `backup`: back up the selected VMs although their backups are those of another copy.'
    type: bool
    default: false
  kvm_backup_repair_libvirt:
    description: 'Playbook `backup`: repair a VM whose state libvirtd has stored incompletely, and restart libvirtd for that.'
    type: bool
    default: false
  kvm_restore_target:
    description: 'Playbook `restore`: the only directory or pool to read. The default is all targets of the inventory.'
    type: str
  kvm_restore_backup:
    description: ID of the backup to restore. The default is the newest one.
    type: str
  kvm_restore_overwrite:
    description: Restore VMs that exist, and move their disks to the trash.
    type: bool
    default: false
  kvm_restore_name:
    description: Restore the backup as another VM with this name.
    type: str
  kvm_restore_disks:
    description: Restore only these disks.
    type: raw
  kvm_restore_host:
    description: Hosts for VMs that do not exist. Each goes to its former host, or else to the one with the fewest VMs. The default is all hosts.
    type: raw
  kvm_restore_pool:
    description: Pool for the restored disks. The default is their present or former pool.
    type: str
  kvm_restore_start:
    description: Start the restored VMs. By default, only those that were running are started.
    type: bool
  kvm_restore_host_devices:
    description: Also restore the parts of definitions that use files and devices of the host.
    type: bool
    default: false

consoles:
  kvm_web_console:
    description: '`true` installs the [web console](console.md) on a host, and `false` removes it.'
    type: bool
  kvm_console_clients:
    description: IP addresses or networks that can reach the web console. The default is `kvm_management_addresses`, or all addresses if that
      list is empty.
    type: list
  kvm_console_link:
    description: 'Playbook `console`: create links for the browser.'
    type: bool
    default: true
  kvm_console_valid_for:
    description: 'Playbook `console`: seconds in which a link must be opened, at most 3600.'
    type: int
    default: 120
  kvm_console_screenshot:
    description: 'Playbook `console`: also save the screen of each VM as a PNG file.'
    type: bool
    default: false
  kvm_console_dest:
    description: 'Playbook `console`: directory on the control node for screenshots and viewer files.'
    type: str
    default: ~/.cache/kvmops/consoles

report:
  kvm_report_dest:
    description: Directory on the control node for the files of the [report](report.md). With only `kvm_report_formats`, it is `~/.cache/kvmops/report`.
    type: str
  kvm_report_formats:
    description: 'The files to write: `text`, `json`, `csv`, and `html`. With only `kvm_report_dest`, all are written.'
    type: raw
  kvm_report_drift:
    description: Add the [drift](drift.md) to the report. This takes as long as the playbook `site` in check mode.
    type: bool
    default: false
  kvm_report_screenshots:
    description: Add the screens of at most 200 VMs to the JSON and the HTML file.
    type: bool
    default: true
  kvm_report_pool_percent:
    description: Percentage of use from which a pool needs attention.
    type: int
    default: 85
  kvm_report_warning_days:
    description: A pool that will be full in fewer days needs attention, and so does a certificate that expires.
    type: int
    default: 30
  kvm_report_snapshot_days:
    description: Age in days from which a snapshot is old.
    type: int
    default: 30
  kvm_report_backup_days:
    description: Age in days from which the last good backup of a VM is old.
    type: int
    default: 2
  kvm_report_timeout:
    description: Maximum time in seconds for each source on a host. The report names those that take longer.
    type: int
    default: 60
  kvm_datacenter:
    description: Name of the data center of a cluster. The default is the group that has the group of the cluster as a child, if there is only one.
    type: str

adopt:
  kvm_adopt_dest:
    description: Directory on the control node to which the playbook `adopt` writes the inventory.
    type: str
    default: adopted
  kvm_adopt_overwrite:
    description: 'Playbook `adopt`: also replace files that were edited. A backup stays next to them.'
    type: bool
    default: false

imports:
  kvm_import_src:
    description: 'Playbook `import`: path of a source or of a directory on the host, a URL for virt-v2v, or a
      [list](import-many.md#a-list-of-sources) of these.'
    type: raw
  kvm_import_select:
    description: Names or patterns of the VMs to import from the sources. The default is all of them.
    type: raw
  kvm_import_host:
    description: Host that reads the source, and gets its VMs. By default, the VMs are placed on the hosts that can read it.
    type: str
  kvm_import_name:
    description: Name of the new VM. The default is its name in the source.
    type: str
  kvm_import_format:
    description: Format of a file whose name does not show it, such as `proxmox`.
    type: str
  kvm_import_networks:
    description: Networks by a MAC address, a network of the source, or `*`.
    type: dict
  kvm_import_pool:
    description: Pool for the disks. The default is the pool `default`.
    type: str
  kvm_import_pools:
    description: Pools by the name of a disk, or by a storage of Proxmox.
    type: dict
  kvm_import_storages:
    description: Directories on the host by a storage of Proxmox.
    type: dict
  kvm_import_project:
    description: Project of the new VM, whose quotas apply to the import.
    type: str
  kvm_import_owner:
    description: Owner of the new VM, whose quotas apply to the import.
    type: str
  kvm_import_convert:
    description: Adapt the guest with virt-v2v. By default, only guests of VMware are adapted.
    type: bool
  kvm_import_identity:
    description: Keep the MAC addresses and the UUID of the source, or generate new ones.
    type: str
    choices: [keep, new]
    default: keep
  kvm_import_guest:
    description: Name of the VM in vCenter or ESXi. The default is `kvm_import_name`.
    type: str
  kvm_import_password:
    description: Password for the URL.
    type: str
  kvm_import_input_options:
    description: Options `-io` of virt-v2v for the URL.
    type: dict
  kvm_import_timeout:
    description: Seconds to wait for each disk, and for virt-v2v. The default is one day.
    type: int

export:
  kvm_export_dest:
    description: Directory or pool on the hosts to which the playbook `export` writes. It must exist.
    type: str
  kvm_export_format:
    description: '`qcow2` for images with their definition, or an OVA for `ovirt` or `vmware`.'
    type: str
    default: qcow2
    choices:
      - qcow2
      - ovirt
      - vmware
  kvm_export_templates:
    description: Templates to export, each as `NAME` or `NAME:VERSION`.
    type: raw
  kvm_export_exclude_disks:
    description: Names or targets of disks that are not exported.
    type: raw
  kvm_export_overwrite:
    description: Replace exports that are outdated.
    type: bool
    default: false
  kvm_export_decrypt:
    description: Export encrypted disks in clear text.
    type: bool
    default: false
  kvm_export_tpm_state:
    description: Export the state of emulated TPMs, with their keys in clear text.
    type: bool
    default: false

drift:
  kvm_drift_accept:
    description: Differences that are no [drift](drift.md#accept-a-difference). Each entry has some of the keys `kind`, `name`, `host`, `type`, and
      `option`.
    type: list
    elements: dict
    options:
      kind: { type: str, choices: [vm, network, pool, security_group, template, host, cluster] }
      name: { type: str }
      host: { type: str }
      type: { type: str, choices: [changed, missing, unlisted, misplaced, restart] }
      option: { type: str }
  kvm_drift_format:
    description: Format of the output, `text` or `json`.
    type: str
    choices: [text, json]
    default: text
  kvm_drift_file:
    description: File on the control node that also gets the result, as JSON.
    type: str

selftest:
  kvm_selftest_report:
    description: File on the control node for the results as JSON. In a directory, it is named `selftest-DATE-TIME.json`.
    type: str
    default: .

molecule:
  kvm_molecule_through_host:
    description: Connect to each instance through its host. Set it to `false` if the hosts have no address in the networks of the instances.
    type: bool
    default: true
  kvm_molecule_run:
    description: 'Playbook `molecule_destroy`: delete the instances of the run with this ID.'
    type: str
  kvm_molecule_older_than:
    description: 'Playbook `molecule_destroy`: delete the instances that are older, such as `12h` or `2d`.'
    type: str
  kvm_molecule_instances:
    description: 'Playbook `molecule_create` outside of Molecule: the list of `platforms`, or its YAML.'
    type: raw
  kvm_molecule_public_key:
    description: 'Playbook `molecule_create` outside of Molecule: the SSH key for the instances. Each key is another run.'
    type: str
  kvm_molecule_scenario:
    description: 'Playbook `molecule_create` outside of Molecule: what the list of instances shows as their scenario.'
    type: str
    default: unknown

bundle:
  kvm_bundle_dest:
    description: Directory on the control node for the archive.
    type: str
    default: .
  kvm_bundle_days:
    description: Days of the system journal to collect, 1 to 365.
    type: int
    default: 7
  kvm_bundle_sos:
    description: Also run sos on the hosts that have it.
    type: bool
    default: true

self_service:
  kvm_self_service_quota:
    description: Limits for each power user who is no `owner` in `kvm_quotas`, with the same options.
    type: dict
  kvm_self_service_defaults:
    description: Options for the VMs that users create, as in `kvm_vms`. `kvm_vm_defaults` does not apply to them.
    type: dict
  kvm_self_service_snapshots:
    description: Number of snapshots of a VM from which its user cannot create more.
    type: int
    default: 3
  kvm_self_service_inventory:
    description: Absolute paths of the inventory for `kvm-request`. The default is that of `self_service_setup`.
    type: list
  kvm_self_service_environment:
    description: Environment variables for Ansible in `kvm-request`, such as `ANSIBLE_VAULT_PASSWORD_FILE`.
    type: dict

requests:
  kvm_request_action:
    description: What to do, such as `list` or `start`.
    type: raw
  kvm_request_name:
    description: Name of the VM, or of the desktop pool for `take`.
    type: raw
  kvm_request_force:
    description: Power the VM off if it does not shut down.
    type: raw
  kvm_request_template:
    description: Template of a new VM.
    type: raw
  kvm_request_vcpus:
    description: Number of virtual CPUs.
    type: raw
  kvm_request_memory:
    description: Size of the memory.
    type: raw
  kvm_request_disk:
    description: Size of the first disk.
    type: raw
  kvm_request_network:
    description: Network of a new VM.
    type: raw
  kvm_request_pool:
    description: Storage pool of a new VM.
    type: raw
  kvm_request_ssh_key:
    description: SSH public key for the login to a new VM.
    type: raw
  kvm_request_snapshot:
    description: Name of a snapshot.
    type: raw

awx:
  kvm_awx_project_url:
    description: URL of the Git repository with your inventory.
    type: str
    required: true
  kvm_awx_image:
    description: Image of the execution environment.
    type: str
    required: true
  kvm_awx_ssh_key_file:
    description: Private SSH key for hosts and guests, without a passphrase. The file can be encrypted with Ansible Vault.
    type: str
    required: true
  kvm_awx_inventory_path:
    description: Directory of the inventory in the repository.
    type: str
    default: inventory
  kvm_awx_organization:
    description: Existing organization for all objects.
    type: str
    default: Default
  kvm_awx_name:
    description: First word of the names of the objects. It must be unique for each datacenter in AWX.
    type: str
    default: kvm
  kvm_awx_project_credential:
    description: Name of an existing credential for the repository.
    type: str
  kvm_awx_credentials:
    description: Names of existing credentials to add to all job templates, such as a Vault password.
    type: list

clusters:
  kvm_cluster:
    description: Inventory group of the hosts that share the VMs.
    type: str
    default: kvm_hosts
  kvm_uri:
    description: libvirt URI on each host. The default is `qemu:///system`.
    type: str

# Job templates by playbook, with their questions by variable. Questions have the format of AWX, and are optional by default.
# AWX passes a default as an extra variable, which overrides the inventory. Variables of the inventory must not have one.
__awx_job_templates:
  adopt:
    description: Write an inventory for what the hosts have. Turn on "Show changes" to see the files, which AWX does not keep.
    survey:
      kvm_adopt_dest: { question_name: Directory on the control node, type: text }
  approve:
    description: Approve or reject hosts that have registered. Without answers, list them. Commit the inventory file that the job shows, and run it again.
    survey:
      kvm_approve_fingerprints: { question_name: Fingerprints to approve (separated by commas), type: text }
      kvm_approve_reject: { question_name: Fingerprints or IDs to reject (separated by commas), type: text }
      kvm_approve_name: { question_name: Another name for the host, type: text }
      kvm_approve_address: { question_name: Another address for the host, type: text }
      kvm_approve_group: { question_name: Group of its cluster, type: text }
      kvm_approve_onboard: { question_name: Onboard it (once it is in the inventory), type: multiplechoice, choices: ["false", "true"] }
  assign:
    description: Give VMs of desktop pools to users. Without answers, refill the pools.
    survey:
      kvm_assign_pool: { question_name: Pool, type: multiplechoice, choices: "{{ __awx_choices.kvm_vm_pools }}" }
      kvm_assign_users: { question_name: Users (separated by commas), type: text }
      kvm_assign_number: { question_name: VMs for each user (0 takes them back), type: integer, min: 0, max: 100, default: 1 }
  backup:
    description: Back up VMs by their policies, verify or prune their backups, or list the age of these.
    survey:
      kvm_select: { question_name: "Only these VMs, such as web01, web*, or tag_web (separated by commas)", type: text }
      kvm_backup_state: { question_name: State, type: multiplechoice, choices: [present, verified, pruned, listed] }
      kvm_backup_policy: { question_name: Only this policy, type: text }
      kvm_backup_full: { question_name: Create full backups, type: multiplechoice, choices: ["true", "false"] }
      kvm_backup_protected: { question_name: Protect the new backups, type: multiplechoice, choices: ["true", "false"] }
      kvm_backup_take_over: { question_name: Take over the backups of another copy, type: multiplechoice, choices: ["true", "false"] }
      kvm_backup_boot: { question_name: Boot a copy to verify it, type: multiplechoice, choices: ["true", "false"] }
      kvm_backup_repair_libvirt:
        { question_name: Repair and restart libvirtd if a VM needs it, type: multiplechoice, choices: ["true", "false"] }
  balance:
    description: Migrate VMs to balance the load and to repair affinity, and adjust their balloons.
    survey:
      kvm_select: { question_name: "Only these VMs, such as web01, web*, or tag_web (separated by commas)", type: text }
      kvm_balance_period: { question_name: Seconds to measure the load, type: integer, min: 0, max: 3600 }
      kvm_balance_max_moves: { question_name: Maximum number of migrations (0 is no limit), type: integer, min: 0, max: 10000 }
  configure:
    description: Apply roles to the running guests.
    survey:
      kvm_only_guests: { question_name: Only these guests or groups (separated by commas), type: text }
  console:
    description: Create links to the consoles of VMs. Whoever can read the output of the job can use them.
    survey:
      kvm_select: { question_name: "VMs, such as web01, web*, or tag_web (separated by commas)", type: text, required: true }
      kvm_console_valid_for: { question_name: Seconds in which a link must be opened, type: integer, min: 1, max: 3600 }
  drift:
    description: List what differs from the inventory, and fail if anything does. Changes nothing.
    survey:
      kvm_drift_format: { question_name: Format, type: multiplechoice, choices: [text, json] }
  evacuate:
    description: Take a host out of service, or return it.
    survey:
      kvm_maintenance_host: &host { question_name: Host, type: multiplechoice, choices: "{{ groups.kvm_hosts }}", required: true }
      kvm_maintenance_state: { question_name: State, type: multiplechoice, choices: [maintenance, active], default: maintenance }
      kvm_maintenance_strategy: { question_name: VMs that cannot be migrated, type: multiplechoice, choices: [fail, shut_down, leave] }
  export:
    description: Write VMs and templates to a directory of their hosts, for another platform.
    survey:
      kvm_select: { question_name: "VMs, such as web01, web*, or tag_web (separated by commas)", type: text }
      kvm_export_templates: { question_name: Templates (separated by commas), type: text }
      kvm_export_format: { question_name: Format, type: multiplechoice, choices: [qcow2, ovirt, vmware] }
      kvm_export_overwrite: { question_name: Replace outdated exports, type: multiplechoice, choices: ["false", "true"] }
  failover_drill:
    description: Cause a real failure in the cluster, and report the recovery.
    survey:
      kvm_drill_failure: { question_name: What fails, type: multiplechoice, choices: [qemu, libvirtd, power, link], required: true }
      kvm_drill_vm: { question_name: VM (for qemu), type: text }
      kvm_drill_host: { question_name: Host (for the other failures), type: multiplechoice, choices: "{{ groups.kvm_hosts }}" }
      kvm_drill_interfaces: { question_name: "Interfaces (for link, separated by commas)", type: text }
      kvm_drill_force: { question_name: Also outside the maintenance windows, type: multiplechoice, choices: ["false", "true"], default: "false" }
  guest:
    description: Run a command in guests, through their agents. Whoever may run this template is root in all guests.
    survey:
      kvm_select: { question_name: "VMs, such as web01, web*, or tag_web (separated by commas)", type: text, required: true }
      kvm_guest_command: { question_name: Program with its arguments, type: text, required: true }
      kvm_guest_encoding: { question_name: "Encoding of the output, such as cp850", type: text }
      kvm_guest_timeout: { question_name: Timeout in seconds, type: integer, min: 1, max: 86400 }
  ha:
    description: Manage the cluster for high availability.
    survey:
      kvm_ha_maintenance: { question_name: Maintenance mode of the cluster, type: multiplechoice, choices: ["false", "true"] }
  import:
    description: Import VMs from VMware, oVirt, VirtualBox, or Proxmox.
    survey:
      kvm_import_src: { question_name: "Path of a source or a directory on the host, or URL of vCenter or ESXi", type: text, required: true }
      kvm_import_select: { question_name: VMs of the directory (the default is all), type: text }
      kvm_import_host: *host
      kvm_import_name: { question_name: Name (the default is that in the source), type: text }
      kvm_import_networks: { question_name: "Networks, such as vmbr0=default, *=lan", type: text }
      kvm_import_pool: { question_name: Pool, type: text }
      kvm_import_project: { question_name: Project, type: text }
      kvm_import_owner: { question_name: Owner, type: text }
      kvm_import_identity: { question_name: MAC addresses and UUID, type: multiplechoice, choices: [keep, new] }
      kvm_import_guest: { question_name: Name in vCenter or ESXi, type: text }
      kvm_import_password: { question_name: Password for the URL, type: password }
  invite:
    description: Create a token with which one new host registers. Whoever can read the output of the job can use it.
    survey:
      kvm_invite_valid_for: { question_name: Seconds until the invitation expires, type: integer, min: 1, max: 2592000 }
      kvm_invite_list: { question_name: Only list the invitations, type: multiplechoice, choices: ["false", "true"] }
      kvm_invite_revoke: { question_name: "Revoke these IDs (separated by commas), or all", type: text }
  list:
    description: List the VMs with their hosts, states, addresses, sizes, and last backups.
    survey:
      kvm_select: { question_name: "Only these VMs, such as web01, web*, or tag_web (separated by commas)", type: text }
  migrate:
    description: Migrate VMs to other hosts.
    survey:
      kvm_migrate_vms: { question_name: VMs, type: multiselect, choices: "{{ __awx_choices.kvm_vms }}", required: true }
      kvm_migrate_destination: { question_name: Possible destinations, type: multiselect, choices: "{{ groups.kvm_hosts }}", required: true }
  molecule_create:
    description: Create VMs for a test, as Molecule does for the platforms of a scenario.
    survey:
      kvm_molecule_instances: { question_name: "The list of platforms as YAML, such as [{name: web, template: debian13}]", type: text, required: true }
      kvm_molecule_public_key: { question_name: Public SSH key for the instances, type: text, required: true }
      kvm_molecule_scenario: { question_name: What they are for, type: text }
  molecule_destroy:
    description: Delete VMs that runs of Molecule have left. Without answers, list them.
    survey:
      kvm_molecule_run: { question_name: Those of the run with this ID, type: text }
      kvm_molecule_older_than: { question_name: "Those that are older, such as 12h or 2d", type: text }
  network:
    description: Manage the networks and security groups of the inventory.
    delegated: true
    survey:
      kvm_network_batch_size: { question_name: Hosts to change at the same time, type: integer, min: 1, max: 1000 }
      kvm_network_rollback_timeout: { question_name: Seconds until an unreachable host rolls back, type: integer, min: 5, max: 3600 }
  onboard:
    description: Install and configure the KVM hosts.
    survey: &onboard
      kvm_host_profile: { question_name: Host profile, type: multiplechoice, choices: [minimal, standard] }
      kvm_allow_reboot: { question_name: Reboot hosts if required, type: multiplechoice, choices: &boolean ["false", "true"], default: "false" }
  power:
    description: Start, stop, restart, or reset VMs.
    survey:
      kvm_power_vms: { question_name: "VMs, tags, or hosts in start order (separated by commas)", type: text, required: true }
      kvm_power_state: { question_name: State, type: multiplechoice, choices: [running, stopped, restarted, reset], required: true }
      kvm_force_shutdown: { question_name: Power off VMs that do not shut down, type: multiplechoice, choices: *boolean }
  provision:
    description: Create, update, and delete the VMs of the inventory.
    survey:
      kvm_batch_size: { question_name: VMs to restart at the same time (number or percentage), type: text }
      kvm_purge: { question_name: Delete VMs that are not in the inventory, type: multiplechoice, choices: *boolean }
  recover:
    description: Start the VMs of a lost host on the other hosts.
    survey:
      kvm_recover_host: *host
      kvm_recover_host_is_off: { question_name: I have made sure that the host is off, type: multiplechoice, choices: *boolean, default: "false" }
  report:
    description: Show what needs attention, the capacity, and all hosts, networks, storage pools, and VMs.
    survey:
      kvm_only_hosts: { question_name: Only these hosts, type: multiselect, choices: "{{ groups.kvm_hosts }}" }
      kvm_report_drift: { question_name: Also compare with the inventory, type: multiplechoice, choices: *boolean, default: "false" }
  restore:
    description: Restore VMs from their backups. Without answers, list the backups.
    survey:
      kvm_select: { question_name: "VMs, such as web01, web*, tag_web, or fleet_shop (separated by commas)", type: text }
      kvm_restore_backup: { question_name: ID of the backup (the default is the newest), type: text }
      kvm_restore_name: { question_name: Name for a copy next to the VM, type: text }
      kvm_restore_overwrite: { question_name: Replace the disks of VMs that exist, type: multiplechoice, choices: *boolean }
      kvm_restore_disks: { question_name: Only these disks (separated by commas), type: text }
      kvm_restore_host: { question_name: Host, type: multiplechoice, choices: "{{ groups.kvm_hosts }}" }
      kvm_restore_pool: { question_name: Pool, type: text }
      kvm_restore_start: { question_name: Start the VMs, type: multiplechoice, choices: *boolean }
  retire:
    description: Remove a host from the datacenter.
    survey:
      kvm_retire_host: *host
      kvm_retire_unreachable: { question_name: The host has failed (do not evacuate it), type: multiplechoice, choices: *boolean, default: "false" }
  selftest:
    description: Test KVM, pools, networks, snapshots, backups, and migrations with small VMs, and remove them again.
    survey:
      kvm_selftest_report: { question_name: File on the control node for the results, type: text }
  self_service:
    description: Send any request of a user. Whoever may run this template can read all its jobs.
    delegated: true
    survey:
      kvm_request_action:
        question_name: Action
        type: multiplechoice
        choices: [list, start, stop, restart, console, take, return, create, resize, snapshot, restore, delete_snapshot, delete]
        required: true
      kvm_request_name: { question_name: "VM, or desktop pool (for take)", type: text }
      kvm_request_force: { question_name: "Power off if necessary (for stop and restart)", type: multiplechoice, choices: *boolean }
      kvm_request_template: { question_name: Template (for create), type: text }
      kvm_request_ssh_key: { question_name: Your SSH public key (for create), type: text, min: 0, max: 4096 }
      kvm_request_network: { question_name: "Network (for create, if you have several)", type: text }
      kvm_request_pool: { question_name: "Storage pool (for create, if you have several)", type: text }
      kvm_request_vcpus: { question_name: Virtual CPUs (for create and resize), type: integer, min: 1, max: 9999 }
      kvm_request_memory: { question_name: "Memory, such as 4GiB (for create and resize)", type: text }
      kvm_request_disk: { question_name: "Disk, such as 40GiB (for create and resize)", type: text }
      kvm_request_snapshot: { question_name: "Snapshot (for snapshot, restore, and delete_snapshot)", type: text }
  site:
    description: Apply the whole inventory.
    survey: *onboard
  snapshot:
    description: Create or delete snapshots, or revert VMs to them. Without answers, list them.
    survey:
      kvm_snapshot_vms: { question_name: "VMs, tags, fleets, or projects (separated by commas)", type: text }
      kvm_snapshot_state: { question_name: State, type: multiplechoice, choices: [present, reverted, absent] }
      kvm_snapshot_name: { question_name: Name, type: text }
      kvm_snapshot_series: { question_name: Series (instead of a name), type: text }
      kvm_snapshot_keep: { question_name: Snapshots of the series to keep, type: integer, min: 0, max: 1000 }
      kvm_snapshot_memory: { question_name: Include the memory, type: multiplechoice, choices: *boolean }
      kvm_snapshot_quiesce: { question_name: Freeze the guests, type: multiplechoice, choices: *boolean }
  storage:
    description: Manage the storage pools of the inventory.
    delegated: true
    survey:
      kvm_check_storage: { question_name: Check the shared pools, type: multiplechoice, choices: *boolean }
  support_bundle:
    description: Collect definitions and logs of all hosts in one archive. AWX only keeps it in a directory that is mounted into the job.
    survey:
      kvm_bundle_dest: { question_name: Directory on the control node, type: text }
      kvm_bundle_days: { question_name: Days of the system journal, type: integer, min: 1, max: 365 }
      kvm_bundle_sos: { question_name: Run sos, type: multiplechoice, choices: *boolean }
  templates:
    description: Manage the VM templates of the inventory.
    delegated: true
    survey:
      kvm_only_templates: { question_name: Only these templates, type: multiselect, choices: "{{ __awx_choices.kvm_templates }}" }
  undelete:
    description: Restore deleted VMs from the trash. Without answers, list them.
    survey:
      kvm_select: { question_name: "VMs, such as web01, web*, tag_web, or fleet_shop (separated by commas)", type: text }
      kvm_undelete_force: { question_name: Also restore VMs with missing or changed disks, type: multiplechoice, choices: *boolean }
  upgrade:
    description: Update the packages of the hosts, one host after the other.
    survey:
      kvm_only_hosts: { question_name: Only these hosts, type: multiselect, choices: "{{ groups.kvm_hosts }}" }
      kvm_upgrade_packages: { question_name: "Only these packages, such as qemu* (separated by commas)", type: text }
      kvm_upgrade_reboot: { question_name: Reboot, type: multiplechoice, choices: [if_needed, always, never] }
  wait:
    description: Wait until the guests have started.
    survey:
      kvm_wait_for: { question_name: Wait for, type: multiplechoice, choices: [ip, agent, ssh] }
      kvm_wait_timeout: { question_name: Timeout in seconds, type: integer, min: 0, max: 86400 }

__awx_schedules:
  - name: Show differences from the inventory
    job_template: site
    job_type: check
    rule: FREQ=DAILY;INTERVAL=1
  - name: Refill the desktop pools
    job_template: assign
    rule: FREQ=MINUTELY;INTERVAL=5
    enabled: "{{ __awx_choices.kvm_vm_pools | length > 0 }}"
