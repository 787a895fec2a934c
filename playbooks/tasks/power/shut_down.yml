---
- name: Shut down the hosts
  ansible.builtin.command:
    # The delay allows Ansible to read the result.
    cmd: systemd-run --on-active=5 systemctl poweroff
    # systemd creates this file when it shuts down.
    creates: /run/nologin
