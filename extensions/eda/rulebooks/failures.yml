---
# Prints all errors, and saves the screen of a VM whose watchdog has expired. docs/events.md describes the variables.
- name: React to failures of VMs
  hosts: kvm_hosts
  match_multiple_rules: true
  sources:
    - kvmops.datacenter.events:
        hosts: "{{ kvm_event_hosts }}"
        ssh: "{{ kvm_event_ssh | default('ssh') }}"
      filters:
        # Actions then run only on the host of the event.
        - eda.builtin.insert_hosts_to_meta:
            host_path: kvm.host
  rules:
    - name: Show errors, and the state of the connections
      condition: event.kvm.severity == "error" or event.kvm.kind == "host"
      action:
        debug:
          msg: "{{ event.kvm.host }} {{ event.kvm.vm }}: {{ event.kvm.kind }} {{ event.kvm.event }} ({{ event.kvm.detail }})"

    # Ansible would evaluate a template in the name of the VM, so only plain names pass.
    - name: Save the screen of a guest that hangs
      condition: event.kvm.kind == "watchdog" and event.kvm.vm is regex("^[A-Za-z0-9_.-]+$")
      action:
        run_module:
          name: kvmops.datacenter.kvm_console
          module_args:
            names: ["{{ event.kvm.vm }}"]
            link: false
            screenshot: true
            dest: "{{ kvm_event_screenshots | default('~/.cache/kvmops/consoles') }}"
