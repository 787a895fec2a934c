---
minor_changes:
  - >-
    kvm_template - import Vagrant boxes, tar archives with one disk, and OVA files with directories, encoded references,
    partial manifests, or compressed disks. The template of a UEFI appliance creates UEFI VMs.
  - >-
    kvm_template - accept checksum files as the usual tools write them, and ``sha256:`` or ``sha512:`` before their URL.
  - >-
    kvm_template - import files of ``pzstd``, ``zstd --long``, and ``lzma``, and gzip or bzip2 files with data after the
    stream. An image that expands to more than 8 GiB and 10,000 times its size must be unpacked first.
bugfixes:
  - >-
    All modules - a file in a pool whose name is not UTF-8 causes a warning instead of an internal error.
  - >-
    All modules - the error for a user without permission for libvirt names ``become``.
  - >-
    kvm_template - work with ``qemu:///session``, and in pools where root cannot override file modes.
  - >-
    kvm_template, kvm_media_info, kvm_vm - accept URLs with spaces, whether they are percent-encoded or not.
  - >-
    kvm_volume, kvm_vm - a size that libvirt has rounded up is no longer an attempt to shrink the volume.
  - >-
    kvm_network - update DNS records and DHCP hosts that share a name or an address, keep lease times of replaced
    entries, and read addresses and routes without a prefix as libvirt does.
  - >-
    image_catalog - keep names and versions such as ``24.10`` as they are written.
