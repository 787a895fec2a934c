---
minor_changes:
  - import - take a directory, a list, or an export domain of oVirt, and place the VMs if no host is named. A failed VM does not
    stop the others. ``kvm_import_select`` chooses among the VMs.
  - kvm_import - read OVF 0.9, the volumes of an export domain with their snapshots, and sizes in properties. Return ``space``.
bugfixes:
  - kvm_import - list each setting of the source that the VM does not get, also one that is turned off, and refuse values
    that it does not understand, VMs for ARM, and one file for two disks.
  - kvm_import - keep the encoding, IDE disks, and vlance NICs of a ``.vmx`` file, the boot order, the order of NICs, and the
    default configuration of an OVF, and the cores of VirtualBox.
  - kvm_import - import a backup of Proxmox that lacks a disk with ``backup=0``.
  - kvm_vm, kvm_import - a VM starts with several disks on a ``vmpvscsi`` controller, and further SCSI controllers have the
    model of the first.
