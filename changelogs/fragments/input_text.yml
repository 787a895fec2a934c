---
minor_changes:
  - kvm_vm, kvm_fleet - ``cloud_init.user_data``, ``cloud_init.network_config``, and the new ``cloud_init.vendor_data``
    accept the text of a file. ``sudo`` of a user accepts a list.
  - Sizes such as ``2G`` and ``1.1GiB``, and choices in any case, such as ``SATA`` and ``UEFI``, are accepted.
  - The size and nesting of ``extra_xml``, user data, and Ignition configurations are limited, see ``docs/input.md``.
security_fixes:
  - kvm_vm, kvm_fleet - secrets with several lines, such as the content of ``write_files``, are not written to the journal
    of the host.
bugfixes:
  - Text that YAML reads as a number or a boolean, such as ``24.10`` or ``0755``, is used as typed. If the text cannot be
    found, the task asks for quotes. A template that was imported as version 24.1 is imported again as 24.10.
  - kvm_vm, kvm_fleet - cloud-init can read seeds with characters above U+FFFF, such as emoji.
  - kvm_vm, kvm_fleet - a string for ``runcmd``, ``ssh_authorized_keys``, or ``smbios.oem_strings`` is not split at each
    comma.
  - kvm_vm, kvm_fleet - a VM whose name is not a valid host name gets a valid one in its seed.
  - kvm_vm, kvm_fleet - a disk size that libvirt rounds up is not refused in the second run.
  - kvm_vm, kvm_fleet, kvm_network - an entry that ``extra_xml`` lists twice adds two elements. Remove entries that are
    repeated by mistake.
