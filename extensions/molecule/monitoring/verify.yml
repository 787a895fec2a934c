---
- name: Verify the monitoring
  hosts: h1
  gather_facts: false
  tasks:
    - name: Read the file of the node exporter
      ansible.builtin.slurp:
        src: /var/lib/prometheus/node-exporter/kvmops.prom
      register: metrics

    - name: Read the services
      ansible.builtin.service_facts:

    - name: Check the sample and the event service
      ansible.builtin.assert:
        that:
          - metrics.content | b64decode is search('kvmops_libvirt_up{} 1')
          - metrics.content | b64decode is search('kvmops_history_up{} 1')
          - ansible_facts.services['kvmops-events.service'].state == 'running'
