---
- name: Run the role
  hosts: kvm_hosts
  gather_facts: false
  vars:
    lab_name: "{{ lookup('ansible.builtin.env', 'KVMOPS_LAB_NAME', default='kvmops') }}"
  roles:
    - role: kvmops.datacenter.ha_watchdog
      vars:
        # A saturated machine must not cause fencing.
        ha_watchdog_timeouts: {token: 10}
        ha_watchdog_fence_devices:
          - agent: fence_ipmilan
            options: {ip: 10.77.0.1, ipport: "623{{ inventory_hostname[1] }}", username: admin, lanplus: true, cipher: 3}
            secrets:
              password: "{{ lookup('ansible.builtin.file', '/var/lib/' ~ lab_name ~ '-lab/bmc-password') }}"
