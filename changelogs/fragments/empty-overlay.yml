---
bugfixes:
  - kvm_snapshot - remove the empty file that libvirt leaves if it is killed just after it has begun a snapshot of a running VM.
