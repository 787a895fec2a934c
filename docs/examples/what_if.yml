---
- name: Ask where new VMs would run
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Place two web servers
      kvmops.datacenter.kvm_placement:
        hosts:
          - { name: h1, memory: 64GiB, cpus: 16, tags: [rack_a] }
          - { name: h2, memory: 64GiB, cpus: 16, tags: [rack_a] }
          - { name: h3, memory: 32GiB, cpus: 8, tags: [rack_b] }
        vms:
          - { name: db01, memory: 62GiB, host: h1 }
          - { name: web01, memory: 4GiB, metadata: { rack: a } }
          - { name: web02, memory: 4GiB }
        affinity:
          - { name: web servers, type: apart, vms: [web*] }
        policy:
          python: racks.py
      register: plan

    - name: Show why
      ansible.builtin.debug:
        var: plan.explanations
