---
bugfixes:
  - >-
    kvm_template, kvm_template_info, kvm_vm - support templates that were created by a newer version of the collection.
    Unknown fields of the descriptor are kept. Templates with an incompatible descriptor are listed, and rejected when
    they are used.
  - >-
    kvm_volume - do not resize the image and the descriptor of a template.
minor_changes:
  - >-
    kvm_template - support more options in ``defaults``: disks, NICs, graphics, consoles, videos, watchdog, TPM,
    firmware, CPU, clock, features, pool, and cloud-init. Options that can contain secrets are not supported. The
    defaults are validated, and are only used when a VM is created.
  - >-
    kvm_template - create templates from the disk of a stopped VM (``vm``), and from volumes (``volume``), including
    their backing chains. ``seal`` removes machine-specific data from the copy with virt-sysprep. The options of the
    VM become the defaults of the template.
  - >-
    kvm_template_info - return in ``invalid`` why no VM can be created from a template: the image is missing or has
    another size, or a network or pool in the defaults does not exist. kvm_vm and kvm_fleet reject such templates.
    kvm_template restores a missing image from the same source.
  - >-
    kvm_template_info - return in ``outdated_vms`` the VMs that were created from an earlier version. VMs can use
    ``name:latest`` for the latest version of a template.
