---
- name: Show why the host needs a reboot
  ansible.builtin.debug:
    msg: "{{ inventory_hostname }} needs a reboot: {{ host_onboarding_result.restart_required | join(', ') }}. It is evacuated first."
  changed_when: true
  tags: [configuration]
