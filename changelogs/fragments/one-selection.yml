---
minor_changes:
  - kvm_select - ``owner_NAME`` selects the VMs of an owner.
  - kvm_placement, kvm_affinity - rules accept the words of ``kvm_select`` for VMs, except hosts. Add ``fleet`` and ``template``
    to the option ``vms``.
bugfixes:
  - backup policies - a tag or a host without its prefix selects its VMs, as in ``kvm_select``. Its ``keep`` then applies to
    them, also with ``owner_NAME``. Such a tag takes no VM from another policy for the target.
  - cluster_balance - the role works if a condition excludes the first host of the play.
