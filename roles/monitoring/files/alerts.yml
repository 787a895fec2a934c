---
# Alert rules for Prometheus. They need the node exporter of each host, under any job name.
groups:
  - name: kvm-hosts
    rules:
      - alert: KvmHostDown
        expr: up == 0 and on (job, instance) last_over_time(kvmops_sample_timestamp_seconds[7d])
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer; check the host and its node exporter."

      - alert: KvmSampleStale
        # If no sample has succeeded since the boot, the link of the node exporter has no target.
        expr: >-
          node_time_seconds - kvmops_sample_timestamp_seconds > 300
          or (node_textfile_scrape_error == 1 and last_over_time(kvmops_sample_timestamp_seconds[7d]) unless kvmops_sample_timestamp_seconds)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no recent sample, so the other alerts are out of date; see 'systemctl status kvmops-sample'."

      - alert: KvmLibvirtDown
        expr: kvmops_libvirt_up == 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "libvirt on {{ $labels.instance }} does not answer; see 'journalctl -u kvmops-sample'."

      - alert: KvmHistoryNotWritten
        expr: kvmops_history_up == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot write its history; check the free space of /var/lib."

      - alert: KvmHostCpuHigh
        expr: kvmops_host_cpu_usage_ratio > 0.9
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its CPUs; run the playbook balance."

      - alert: KvmHostMemoryHigh
        expr: kvmops_host_memory_used_bytes / kvmops_host_memory_bytes > 0.95
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its memory; run the playbook balance."

  - name: kvm-pools
    rules:
      - alert: KvmPoolDown
        expr: kvmops_pool_up == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Pool {{ $labels.pool }} on {{ $labels.instance }} is inactive or does not answer; check its storage."

      - alert: KvmPoolAlmostFull
        expr: kvmops_pool_available_bytes / kvmops_pool_capacity_bytes < 0.1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Pool {{ $labels.pool }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} free; free space before its VMs pause."

      - alert: KvmPoolFillingUp
        expr: kvmops_pool_available_bytes / kvmops_pool_capacity_bytes < 0.4 and predict_linear(kvmops_pool_available_bytes[6h], 86400) < 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Pool {{ $labels.pool }} on {{ $labels.instance }} will be full within a day; free space, or move disks."

  - name: kvm-vms
    rules:
      - alert: KvmVmCrashed
        expr: max by (instance, uuid, vm) (kvmops_vm_state{state="crashed"} or kvmops_vm_recent_events{event="crashed"})
        labels: {severity: critical}
        annotations:
          summary: "VM {{ $labels.vm }} has crashed on {{ $labels.instance }}; see its log in /var/log/libvirt/qemu."

      - alert: KvmVmIoError
        expr: max by (instance, uuid, vm) (kvmops_vm_state{state="io_error"} or kvmops_vm_recent_events{kind="io_error"})
        labels: {severity: critical}
        annotations:
          summary: "A disk of VM {{ $labels.vm }} on {{ $labels.instance }} has failed; check its pool, and resume the VM if it is paused."

      - alert: KvmVmWatchdog
        expr: max by (instance, uuid, vm) (kvmops_vm_state{state="watchdog"} or kvmops_vm_recent_events{kind="watchdog"})
        labels: {severity: warning}
        annotations:
          summary: "The watchdog of VM {{ $labels.vm }} on {{ $labels.instance }} has expired; check its guest."

      - alert: KvmMigrationFailed
        expr: max by (instance, uuid, vm) (kvmops_vm_recent_events{kind="migration", event="failed"})
        labels: {severity: warning}
        annotations:
          summary: "VM {{ $labels.vm }} has not arrived on {{ $labels.instance }}; check that it still runs on its source."

      - alert: KvmVmRunsTwice
        expr: count by (uuid) (count by (uuid, instance) (kvmops_vm_state{state="running"})) > 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The VM with the UUID {{ $labels.uuid }} runs on {{ $value }} hosts, and can destroy its disks; stop all but one."
