---
- name: Collect the files of the hosts
  kvmops.datacenter._support_bundle:
    phase: collect
    staging: "{{ __kvm_bundle.staging }}"

# The bundle is needed most when libvirt fails or hangs.
- name: Add the report, if it can be written
  timeout: 300
  block:
    - name: Write the report
      ansible.builtin.import_tasks: ../report/main.yml
      vars:
        kvm_report_dest: "{{ __kvm_bundle.staging }}/report"
        kvm_report_formats: [text, json]
        kvm_report_screenshots: false
  rescue:
    - name: Continue without the report of this host
      ansible.builtin.debug:
        msg: The report lacks {{ inventory_hostname }}. The bundle still has the files of this host.

- name: Write the archive
  kvmops.datacenter._support_bundle:
    phase: pack
    staging: "{{ __kvm_bundle.staging }}"
  run_once: true
  register: __kvm_bundle_archive

- name: Support bundle
  ansible.builtin.debug:
    msg: "{{ __kvm_bundle_archive.lines }}"
  run_once: true
