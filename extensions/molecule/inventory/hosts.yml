---
# The hosts of the lab, with the SSH configuration that the lab writes when it starts.
all:
  children:
    kvm_hosts:
      hosts:
        h1:
        h2:
        h3:
      vars:
        ansible_user: root
        ansible_python_interpreter: /usr/bin/python3
        ansible_ssh_common_args: -F /run/kvmops-lab/ssh_config
        ansible_control_path_dir: /run/kvmops-lab/ansible
