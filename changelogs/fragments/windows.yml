---
minor_changes:
  - kvm_vm - a new VM with a Windows ``os`` gets the cores of one socket, instead of a socket for each vCPU. Existing VMs are not changed.
  - kvm_vm - the cores of a VM with one socket follow ``vcpus`` and ``vcpus_max``, unless the task sets ``cpu.topology.cores``.
  - kvm_vm - ``cloud_init.user_data`` accepts scripts for Cloudbase-Init that begin with ``#ps1`` or ``rem cmd``.
  - kvm_guest - the option ``output_encoding`` decodes the output, or returns its bytes. Output that is invalid in its encoding causes a warning.
bugfixes:
  - >-
    kvm_vm - write the seed of a Windows VM so that Cloudbase-Init applies ``ssh_authorized_keys``, text in ``user_data`` together with
    other options, and the gateways of a NIC with IPv4 and IPv6. An existing seed is kept until an option changes.
  - kvm_guest - return ``rc`` and the output of a Windows program that exits with a code such as -1.
  - >-
    kvm_backup - a restore leaves out settings that belong together as a whole, such as a firmware outside ``/usr/share`` and its
    variables, or a kernel and its command line. libvirt rejected the rest, or the VM did not start.
