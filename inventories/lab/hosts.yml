---
# The hosts of the lab. `make lab-up` starts them, and writes the SSH configuration.
kvm_hosts:
  hosts:
    h1:
      lab_subnet: 192.168.101
    h2:
      lab_subnet: 192.168.102
    h3:
      lab_subnet: 192.168.103
  vars:
    ansible_user: root
    ansible_python_interpreter: /usr/bin/python3
    ansible_ssh_common_args: -F /run/kvmops-lab/ssh_config
    # All labs have root@h1, so each one keeps its SSH connections in its own directory.
    ansible_control_path_dir: "{{ ansible_ssh_common_args | regex_search('/run/[^/]+-lab') or '/run/kvmops-lab' }}/ansible"
