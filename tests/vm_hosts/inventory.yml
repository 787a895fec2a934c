---
# The lab hosts that are VMs with their own kernel. `lab up --vm 2` starts them.
kvm_hosts:
  hosts:
    v1:
    v2:
  vars:
    ansible_user: root
    ansible_timeout: 300
    ansible_ssh_args: -o ControlMaster=auto -o ControlPersist=900 -o ServerAliveInterval=15 -o ServerAliveCountMax=12
    ansible_python_interpreter: /usr/bin/python3
    ansible_ssh_common_args: -F /run/kvmops-lab/ssh_config
    ansible_control_path_dir: /run/kvmops-lab/ansible
