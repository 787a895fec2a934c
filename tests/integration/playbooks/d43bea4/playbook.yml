---
# Written for the release d43bea4, with all names that are deprecated now. It also runs with the code of that release.
- name: Create and compare pools
  hosts: kvm_hosts
  gather_facts: false
  vars:
    pools:
      - {name: t-old-shared, target: /srv/shared/t-old, shared: true, role: templates, warn_above: 99}
      - {name: t-old-local, target: /var/lib/libvirt/t-old}
    compared: [{name: t-old-shared}, {name: t-old-local}]
    all_written: "{{ ansible_play_hosts | map('extract', hostvars, 'written') }}"
    all_read: "{{ ansible_play_hosts | map('extract', hostvars, 'read') }}"
    all_marks: "{{ all_written | map(attribute='marks') | flatten }}"
  tasks:
    - name: Create the pools
      ansible.builtin.import_role:
        name: kvmops.datacenter.storage
      vars:
        storage_pools: "{{ pools }}"
        storage_max_clock_skew: 5

    - name: Write the marks
      kvmops.datacenter.kvm_pool_check:
        step: write
        pools: "{{ compared }}"
      register: written

    - name: Read the marks
      kvmops.datacenter.kvm_pool_check:
        step: read
        pools: "{{ compared }}"
        marks: "{{ all_marks | selectattr('pool', 'eq', item.name) }}"
        timeout: "{{ 60 if item.name == 't-old-shared' else 0 }}"
      loop: "{{ compared }}"
      register: reads

    - name: Merge the results
      ansible.builtin.set_fact:
        read: "{{ reads.results[0] | combine({'missing': reads.results | map(attribute='missing') | flatten}) }}"

    - name: Remove the marks
      kvmops.datacenter.kvm_pool_check:
        step: remove
        pools: "{{ compared }}"
        marks: "{{ all_marks }}"
      throttle: 1

    - name: Check that only the local pool differs
      ansible.builtin.assert:
        that:
          - faults | length == 1 and 't-old-local' in faults[0]
          - written.errors == {} and written.clock.offset | abs <= written.clock.uncertainty + 0.001
          - written.pools | map(attribute='state') | list == ['active', 'active']
          - storage_written.pools | map(attribute='name') | list == ['t-old-shared'] and storage_read.missing == []
          - created.pools | map(attribute='target') | sort == pools | map(attribute='target') | sort
      vars:
        faults: "{{ (ansible_play_hosts | kvmops.datacenter.storage_faults(all_written, all_read))[inventory_hostname] }}"
        created: "{{ [storage_result_shared, storage_result_pools] | kvmops.datacenter.planned }}"

- name: Create a template
  ansible.builtin.import_playbook: kvmops.datacenter.templates
  vars:
    kvm_pools: [{name: t-old-shared, target: /srv/shared/t-old, shared: true, role: templates}]
    kvm_templates: [{name: t-old-tiny, image: tiny, cache: /var/tmp/t-old}]
    kvm_image_catalogue: ["{{ catalogue }}"]
    kvm_max_clock_skew: 5

- name: Create VMs
  hosts: h1
  gather_facts: false
  tasks:
    - name: Create a second version of the template
      ansible.builtin.include_role:
        name: kvmops.datacenter.template_library
      vars:
        template_library_templates: [{name: t-old-tiny, version: '2', image: tiny, pool: t-old-shared}]
        template_library_catalogue: ["{{ catalogue }}"]
        template_library_planned_pools: [{name: t-old-shared}]

    - name: Plan a pool
      kvmops.datacenter.kvm_pool:
        name: "{{ item.name }}"
        target: "{{ item.target }}"
        warn_above: 90
      loop: [{name: t-old-planned, target: /srv/t-old-planned}]
      check_mode: true
      register: planned_pools

    - name: Plan a template in that pool
      kvmops.datacenter.kvm_template:
        name: "{{ item.name }}"
        src: "{{ item.src }}"
        pool: "{{ item.pool }}"
        defaults: {memory: 80, nics: []}
        planned:
          pools: "{{ ([planned_pools] | kvmops.datacenter.planned).pools }}"
      loop: "{{ [{'name': 't-old-planned', 'image': 'tiny'}] | kvmops.datacenter.from_catalogue(catalogue=images, pool='t-old-planned') }}"
      vars:
        images: "{{ lookup('kvmops.datacenter.image_catalogue', catalogue) }}"
      check_mode: true
      register: planned_templates

    - name: Plan a VM from that template
      ansible.builtin.include_role:
        name: kvmops.datacenter.vm_fleet
        apply:
          check_mode: true
      vars:
        vm_fleet_vms: [{name: t-old-planned, template: t-old-planned, pool: t-old-planned}]
        vm_fleet_planned: "{{ [planned_pools, planned_templates] | kvmops.datacenter.planned | combine({'networks': ['lan']}) }}"

    - name: Create a volume
      kvmops.datacenter.kvm_volume:
        name: t-old-data.qcow2
        pool: t-old-local
        capacity: 1
      register: data

    - name: Create a VM
      kvmops.datacenter.kvm_vm:
        name: t-old-one
        template: t-old-tiny:1
        pool: t-old-local
        memory: 256
        disks: [{name: root}, {name: data, size: 2, iotune: {total_bytes_sec: 1048576}}]
        planned: {networks: [lan]}
      register: one

    - name: Read its disk
      kvmops.datacenter.kvm_volume_info:
        pool: t-old-local
        names: [t-old-one-data.qcow2]
      register: disk

    - name: Create a fleet
      kvmops.datacenter.kvm_fleet:
        vms: [{name: t-old-two, template: t-old-tiny}]
        defaults: {pool: t-old-local, memory_max: 512}
      register: fleet

    - name: Read the VMs
      kvmops.datacenter.kvm_vm_info:
        names: [t-old-one, t-old-two]
      register: found

    - name: Read the outdated VMs
      kvmops.datacenter.kvm_template_info:
        names: [t-old-tiny]
        behind: true
      register: library

    - name: Check the results
      ansible.builtin.assert:
        that:
          - vm_fleet_result.plan | map(attribute='summary') | select('search', '80MiB') | list | length == 1
          - template_library_result_templates.results[0].template.version == '2'
          - template_library_result_brought is not changed
          - data.volume.capacity == '1GiB'
          - one.vm.memory == '256MiB' and disk.volumes[0].capacity == '2GiB'
          - one.vm.disks[1].iotune.total_bytes_sec == '1MiB'
          - one.observed.unfinished is false and found.observed['t-old-one'].disks == one.observed.disks
          - fleet.vms[0].memory == '128MiB' and found.vms[1].memory_max == '512MiB'
          - fleet.observed['t-old-two'].unfinished is false
          - library.templates[-1].behind == ['t-old-one']
