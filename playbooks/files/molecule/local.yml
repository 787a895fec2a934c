---
# The inventory of molecule_create and molecule_destroy if KVMOPS_INVENTORY is not set.
kvm_hosts:
  hosts:
    localhost:
      ansible_connection: local
      ansible_python_interpreter: /usr/bin/python3
      ansible_become: true
