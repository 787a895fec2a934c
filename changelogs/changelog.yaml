ancestor: null
releases:
  1.0.0:
    changes:
      breaking_changes:
      - A selection that matches both a VM and a tag of other VMs is refused. Write
        ``vm_db`` or ``tag_db``.
      - Deleted data goes to a trash. To get the space back at once, set ``trash_days``
        or ``kvm_trash_days`` to 0.
      - Entries that ``extra_xml`` lists twice add two elements. Remove those that
        are repeated by mistake.
      - If d43bea4 was interrupted while it deleted a VM, complete that deletion before
        you upgrade.
      - On hosts with AppArmor, run ``kvm_snapshot`` once for each linked clone that
        already has snapshots. Otherwise, it may not start.
      - Since 54f2657, ``inventories/single_host`` installs packages and starts a
        VM. Your copies of it are not affected.
      - Since 54f2657, new VMs go to the host with the lowest load, not to the one
        with the fewest VMs. The policy ``vm_evenly_distributed`` counts running VMs.
        Existing VMs stay where they are.
      - Since 54f2657, new disks pass discards, and bypass the page cache on shared
        and block storage. New VMs from a template of Windows 11 get UEFI and a TPM,
        unless you set ``firmware`` and ``tpm``.
      - Since 54f2657, the text of ``report`` begins with what needs attention, and
        has one set of tables for all clusters. Programs should read its JSON.
      - Since d43bea4, ``kvm_purge`` requires ``kvm_fleet_name`` and ``kvm_vms``,
        and has a limit.
      - Since d43bea4, ``site`` onboards the hosts first. To keep your own setup,
        set ``kvm_manage_hosts`` to ``false``.
      - Since d43bea4, an existing volume that looks like qcow2 needs ``format``,
        unless a VM of the host has it as a disk.
      - 'Since d43bea4, guests without a known address have the ``ansible_host`` ``address-unknown.invalid``.
        If DNS knows them, set ``ansible_host: kvm_name`` in ``compose``.'
      - Text that YAML reads as a number, such as ``24.10`` or ``0755``, is used as
        typed, or the task asks for quotes. A template that was imported as version
        24.1 is imported again as 24.10.
      - With netplan, the first run corrects how bridges get their MTU, which restarts
        systemd-networkd.
      bugfixes:
      - Check mode chooses the same hosts for new VMs as the run if that run first imports
        their template or creates their pool.
      - Tasks that reload libvirt for a new hook wait up to 30 s for it. On Debian
        12, the reload could undo the definition of a VM in the next task.
      - kvm_host_network - no longer fail at the third change of a host within ten
        seconds.
      - kvm_migrate - no longer crash libvirt 11.2 and 11.3 on the destination after
        an interrupted post-copy. The error has two commands that resume the migration.
      - kvm_network - reconnect running VMs on libvirt 11 when a restart of their
        network ends the isolation of its ports.
      deprecated_features:
      - Sizes without a unit, and some names of d43bea4, are deprecated. They work
        until 2.0.0, and the warning names the replacement.
      major_changes:
      - Automation - use the guests as an inventory, also with ``become``, and run
        the playbooks as job templates in AWX.
      - Backups - make full and incremental backups as plain files, on a schedule
        and with retention, verify them, and restore VMs. Onboarding installs python3-libnbd.
      - Everyday work - open consoles in the browser, use the guest agent, clone,
        rename, protect, and reset VMs, adopt existing ones, and run hooks.
      - Failures - restart VMs with Pacemaker and fencing, rehearse failovers, and
        recover the VMs of a lost host.
      - Hosts - install and tune them, exchange keys and certificates, update them
        one after the other, and evacuate or retire them.
      - Networks - manage libvirt networks, security groups, bonds, VLANs, Open vSwitch,
        and VXLAN, with rollback.
      - Other platforms - import VMs from VMware, oVirt, VirtualBox, and Proxmox VE,
        and export them. Take templates from OpenStack Glance, and installers from
        osinfo-db.
      - Overview - see what needs attention, capacity, and history as text, JSON,
        CSV, or one HTML page. Sample hosts and VMs for Prometheus, record events,
        find drift, and collect a support bundle. Charts and screenshots need plotly
        and pillow on the control node.
      - Scheduling - place VMs by policy and affinity with an explanation, balance
        the load, switch idle hosts off, and limit projects and owners with quotas.
      - Storage - manage pools of all libvirt types, volumes, and disk locks. Deleted
        VMs and disks stay in a trash for three days.
      - Users - give people rights on their VMs with polkit, and let them create VMs
        within quotas through sudo or AWX. New hosts can register themselves for approval.
      - VMs - create them from templates or ISO images, change them while they run,
        replace them in batches, and lend them as desktops. Take snapshots, and migrate
        them live.
      release_summary: First release. It turns Linux servers into a cluster of KVM
        hosts, and manages their VMs, templates, storage, and networks from an inventory.
        To upgrade from the commit d43bea4 or 54f2657, install the collection, run
        your playbooks with ``--check``, and then run them for real. ``docs/upgrading.md``
        has the complete list of exceptions and deprecated names.
      security_fixes:
      - Secrets with several lines, such as the content of ``write_files``, were written
        to the journal of the host. Change those that must not be there.
      - Since d43bea4, a guest cannot redirect Ansible to a hypervisor or to the control
        node by reporting a false address.
      - Since d43bea4, the format of an image is no longer detected from its content,
        with which a guest could read files of its host.
      - d43bea4 stored a hash of cloud-init and Ignition data in the domain XML, from
        which passwords can be guessed. The first run removes it, and reports a change.
        Old copies of the XML still contain it, so change weak passwords.
    fragments:
    - 1.0.0.yml
    - libvirt-11.yml
    modules:
    - description: Back up, verify, and restore VMs
      name: kvm_backup
      namespace: ''
    - description: List the backups in a target
      name: kvm_backup_info
      namespace: ''
    - description: Get links, viewer files, and screenshots for the consoles of VMs
      name: kvm_console
      namespace: ''
    - description: Export VMs and templates for other platforms
      name: kvm_export
      namespace: ''
    - description: Manage many virtual machines on one host
      name: kvm_fleet
      namespace: ''
    - description: Manage guests through their guest agent
      name: kvm_guest
      namespace: ''
    - description: Manage the high availability of VMs
      name: kvm_ha
      namespace: ''
    - description: Manage a cluster of Corosync and Pacemaker
      name: kvm_ha_cluster
      namespace: ''
    - description: Cause a failure in a cluster, and measure the recovery
      name: kvm_ha_drill
      namespace: ''
    - description: Put a host of the cluster into standby
      name: kvm_ha_host
      namespace: ''
    - description: Get the status of the cluster for high availability
      name: kvm_ha_info
      namespace: ''
    - description: Configure libvirt, the firewall, and the kernel of a KVM host
      name: kvm_host
      namespace: ''
    - description: Check whether a machine can be a KVM host
      name: kvm_host_check
      namespace: ''
    - description: Get information about a KVM host
      name: kvm_host_info
      namespace: ''
    - description: Configure the bonds, VLANs, bridges, and tunnels of a KVM host
      name: kvm_host_network
      namespace: ''
    - description: Establish trust between hosts for live migration
      name: kvm_host_trust
      namespace: ''
    - description: Configure the watchdog of a KVM host, for systemd or sbd
      name: kvm_host_watchdog
      namespace: ''
    - description: Find cloud images of operating systems
      name: kvm_image_info
      namespace: ''
    - description: Import a VM from VMware, oVirt, VirtualBox, or Proxmox
      name: kvm_import
      namespace: ''
    - description: Find and identify installation media
      name: kvm_media_info
      namespace: ''
    - description: Migrate virtual machines to another host, or their disks to other
        storage pools
      name: kvm_migrate
      namespace: ''
    - description: Manage virtual networks
      name: kvm_network
      namespace: ''
    - description: Verify the logical networks between the hosts of a cluster
      name: kvm_network_check
      namespace: ''
    - description: Get information about virtual networks
      name: kvm_network_info
      namespace: ''
    - description: Compute which VM belongs on which host, and why
      name: kvm_placement
      namespace: ''
    - description: Manage storage pools
      name: kvm_pool
      namespace: ''
    - description: Check whether hosts share the same storage
      name: kvm_pool_check
      namespace: ''
    - description: Get information about storage pools
      name: kvm_pool_info
      namespace: ''
    - description: Manage security groups for the NICs of VMs
      name: kvm_security_group
      namespace: ''
    - description: Manage snapshots of virtual machines
      name: kvm_snapshot
      namespace: ''
    - description: Manage VM templates
      name: kvm_template
      namespace: ''
    - description: Get information about VM templates
      name: kvm_template_info
      namespace: ''
    - description: List, restore, and empty the trash of storage pools
      name: kvm_trash
      namespace: ''
    - description: Manage a virtual machine
      name: kvm_vm
      namespace: ''
    - description: Get information about virtual machines
      name: kvm_vm_info
      namespace: ''
    - description: Manage storage volumes
      name: kvm_volume
      namespace: ''
    - description: Get information about storage volumes
      name: kvm_volume_info
      namespace: ''
    objects:
      role:
      - description: Give users rights on their VMs
        name: access_control
        namespace: null
      - description: Back up VMs on a schedule
        name: backup
        namespace: null
      - description: Balance the load of KVM hosts
        name: cluster_balance
        namespace: null
      - description: Manage the networks of a cluster
        name: cluster_networking
        namespace: null
      - description: Update the packages of KVM hosts, one host after the other
        name: cluster_upgrade
        namespace: null
      - description: Manage a high availability cluster
        name: ha_watchdog
        namespace: null
      - description: Take a KVM host out of service, and return it
        name: host_maintenance
        namespace: null
      - description: Turn Linux machines into the KVM hosts of a cluster
        name: host_onboarding
        namespace: null
      - description: Record the use and the events of hosts and VMs
        name: monitoring
        namespace: null
      - description: Manage the storage pools of a cluster
        name: storage
        namespace: null
      - description: Manage the template library of a cluster
        name: template_library
        namespace: null
      - description: Manage a fleet of VMs on the hosts of a cluster
        name: vm_fleet
        namespace: null
      - description: Serve the consoles of VMs to browsers
        name: web_console
        namespace: null
    plugins:
      filter:
      - description: Determine the shared pools and the pool roles of a cluster
        name: cluster_pools
        namespace: null
      - description: Choose the hosts that VMs are migrated to
        name: destinations
        namespace: null
      - description: Combine the preflight checks of a cluster into one report
        name: host_problems
        namespace: null
      - description: Find the owners and collisions of MAC addresses in a cluster
        name: mac_usage
        namespace: null
      - description: Return the address of a host in the logical network with a role
        name: network_address
        namespace: null
      - description: Find misspelled options of networks, pools, security groups,
          templates, and VMs
        name: option_errors
        namespace: null
      - description: List the networks, pools, and templates that loops would create
        name: planned
        namespace: null
      - description: Determine the VMs of desktop pools
        name: pool_vms
        namespace: null
      - description: Resolve the image names of templates
        name: resolve_images
        namespace: null
      - description: Assign VMs to hosts
        name: spread
        namespace: null
      - description: Compare the storage of hosts
        name: storage_faults
        namespace: null
      inventory:
      - description: Inventory of the guests of KVM hosts
        name: kvm
        namespace: null
      lookup:
      - description: Read image catalogs
        name: image_catalog
        namespace: null
      - description: Find misspelled variables of the playbooks and roles
        name: variable_errors
        namespace: null
    release_date: '2026-12-26'
