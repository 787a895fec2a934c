---
minor_changes:
  - vm_fleet role - ``kvm_cpu_model`` gives new VMs a CPU model, or with ``baseline`` the best CPU that all hosts of the cluster have.
  - kvm_migrate - a refusal names its checks and the missing CPU features. ``skip_checks`` skips checks that protect no data.
  - report - the finding ``cpu_mismatch`` names VMs whose CPU features another host of the cluster lacks.
  - kvm_placement - the filter ``devices`` instead of ``pinning`` keeps a running VM with host devices on its host, so a policy can skip it.
bugfixes:
  - kvm_migrate - running VMs with the default CPU can be migrated between AMD hosts. They were refused even between equal hosts.
  - kvm_migrate - a stopped or stateless VM with ``host-model`` can move to a host with any CPU.
  - kvm_migrate - a running VM with ``host-passthrough`` or ``maximum`` is refused if the destination lacks CPU features. Its guest could crash.
  - kvm_host_info - ``cpu_baseline`` does not have ``invtsc``, which prevents migration and saving.
