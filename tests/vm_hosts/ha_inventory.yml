---
# A cluster of the lab hosts that are VMs. `lab up --vm 3` starts them. h1 is the storage server.
kvm_hosts:
  hosts:
    v1:
      kvm_ha_addresses: [10.78.0.21]
      # This device cannot turn off the host, like a BMC without power.
      kvm_ha_fence_devices: [{agent: fence_dummy, options: {type: fail, power_timeout: 1, disable_timeout: "false"}}]
    v2: {kvm_ha_addresses: [10.78.0.22], kvm_ha_watchdog: softdog}
    v3: {kvm_ha_addresses: [10.78.0.23]}
  vars:
    lab_name: "{{ lookup('ansible.builtin.env', 'KVMOPS_LAB_NAME', default='kvmops') }}"
    ansible_user: root
    ansible_timeout: 300
    ansible_ssh_args: -o ControlMaster=auto -o ControlPersist=900 -o ServerAliveInterval=15 -o ServerAliveCountMax=12
    ansible_python_interpreter: /usr/bin/python3
    ansible_ssh_common_args: -F /run/{{ lab_name }}-lab/ssh_config
    ansible_control_path_dir: /run/{{ lab_name }}-lab/ansible
    kvm_pools:
      - {name: nas, type: netfs, source: {host: h1, dir: /export, format: nfs}, target: /srv/nas, shared: true}
    kvm_lock_pool: nas
    kvm_ha: true
    kvm_ha_sbd: true
    # Emulated hosts can stall for seconds. With this token, the watchdogs wait for 60 s.
    kvm_ha_timeouts: {token: 25}
