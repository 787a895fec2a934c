---
- name: Close the host
  any_errors_fatal: true
  block:
    - name: Close the host for VMs
      kvmops.datacenter._host_power:
        phase: close
        uri: "{{ kvm_uri | default(omit) }}"

    - name: Keep the VMs of Pacemaker away
      kvmops.datacenter.kvm_ha_host:
        standby: true
        uri: "{{ kvm_uri | default(omit) }}"
      vars:
        __kvm_summary: false
