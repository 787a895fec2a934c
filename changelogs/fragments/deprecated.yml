---
deprecated_features:
  - >-
    kvm_vm, kvm_fleet, kvm_template, kvm_volume, kvm_migrate - sizes without a unit are deprecated. The warning names the
    unit that was assumed, such as MiB for ``memory`` and GiB for disks.
  - >-
    kvm_vm, kvm_fleet, kvm_vm_info - the option ``planned`` and the result ``observed`` are deprecated. Use
    ``assume_present`` and ``status``.
  - kvm_template - the options ``cache`` and ``planned`` are deprecated and ignored.
  - kvm_template_info - the option and the result ``behind`` are deprecated. Use ``outdated_vms``.
  - kvm_pool - the option ``warn_above`` is deprecated. Use ``usage_warning_percent``.
  - kvm_pool_check - the options ``step`` and ``marks``, and their results, are deprecated. Use ``phase`` and ``probes``.
  - >-
    The lookup ``image_catalogue`` and the filters ``from_catalogue``, ``planned``, and ``storage_faults`` are deprecated.
    ``docs/upgrading.md`` lists their replacements, and the deprecated results of roles.
  - >-
    The variables ``kvm_image_catalogue``, ``template_library_catalogue``, and ``vm_fleet_planned`` are deprecated. Use
    ``kvm_image_catalog``, ``template_library_catalog``, and ``vm_fleet_assume_present``.
  - >-
    The variables ``kvm_max_clock_skew``, ``storage_max_clock_skew``, and ``template_library_planned_pools`` are
    deprecated and ignored. The preflight checks of the hosts compare the clocks.
bugfixes:
  - >-
    kvm_vm, kvm_fleet, kvm_migrate - complete creations, updates, and disk moves that an earlier release has begun.
  - kvm_volume - do not accept a volume that an earlier release has marked as incomplete.
