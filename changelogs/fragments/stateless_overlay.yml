---
bugfixes:
  - kvm_migrate - with libvirt 11, a stateless VM on shared storage no longer fails to start on its destination.
