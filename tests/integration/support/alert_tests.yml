---
# Tests of the alert rules, for `promtool test rules`. Series have one value per minute.
rule_files: [alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="kvm", instance="a"}', values: 1x5 0x20}
      - {series: 'up{job="other", instance="a"}', values: 0x25}
      - {series: 'kvmops_sample_timestamp_seconds{job="kvm", instance="a"}', values: 1x5 stale}
    alert_rule_test:
      - {alertname: KvmHostDown, eval_time: 7m}
      - alertname: KvmHostDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: a, job: kvm, severity: critical}
            exp_annotations: {summary: "a does not answer; check the host and its node exporter."}

  - interval: 1m
    input_series:
      - {series: 'node_time_seconds{instance="a"}', values: 9000+60x20}
      - {series: 'kvmops_sample_timestamp_seconds{instance="a"}', values: 9000+60x10 9600x10 stale}
      - {series: 'node_textfile_scrape_error{instance="a"}', values: 0x21 1x20}
      - {series: 'node_textfile_scrape_error{instance="other"}', values: 1x40}
    alert_rule_test:
      - {alertname: KvmSampleStale, eval_time: 14m}
      - alertname: KvmSampleStale
        eval_time: 19m
        exp_alerts: &KvmSampleStale
          - exp_labels: {instance: a, severity: warning}
            exp_annotations: {summary: "a has no recent sample, so the other alerts are out of date; see 'systemctl status kvmops-sample'."}
      - {alertname: KvmSampleStale, eval_time: 35m, exp_alerts: *KvmSampleStale}

  - interval: 1m
    input_series:
      - {series: 'kvmops_libvirt_up{instance="a"}', values: 1 0 0 1 0x5}
    alert_rule_test:
      - {alertname: KvmLibvirtDown, eval_time: 2m}
      - alertname: KvmLibvirtDown
        eval_time: 8m
        exp_alerts:
          - exp_labels: {instance: a, severity: critical}
            exp_annotations: {summary: "libvirt on a does not answer; see 'journalctl -u kvmops-sample'."}

  - interval: 1m
    input_series:
      - {series: 'kvmops_history_up{instance="a"}', values: 1x9 0x9}
    alert_rule_test:
      - {alertname: KvmHistoryNotWritten, eval_time: 9m}
      - alertname: KvmHistoryNotWritten
        eval_time: 16m
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations: {summary: "a cannot write its history; check the free space of /var/lib."}

  - interval: 1m
    input_series:
      - {series: 'kvmops_host_cpu_usage_ratio{instance="a"}', values: 0.85x39 0.95x40}
    alert_rule_test:
      - {alertname: KvmHostCpuHigh, eval_time: 60m}
      - alertname: KvmHostCpuHigh
        eval_time: 75m
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations: {summary: "a uses 95% of its CPUs; run the playbook balance."}

  - interval: 1m
    input_series:
      - {series: 'kvmops_host_memory_used_bytes{instance="a"}', values: 90x19 97x20}
      - {series: 'kvmops_host_memory_bytes{instance="a"}', values: 100x40}
    alert_rule_test:
      - {alertname: KvmHostMemoryHigh, eval_time: 25m}
      - alertname: KvmHostMemoryHigh
        eval_time: 35m
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations: {summary: "a uses 97% of its memory; run the playbook balance."}

  - interval: 1m
    input_series:
      - {series: 'kvmops_pool_up{instance="a", pool="p"}', values: 1x9 0x9}
    alert_rule_test:
      - {alertname: KvmPoolDown, eval_time: 12m}
      - alertname: KvmPoolDown
        eval_time: 16m
        exp_alerts:
          - exp_labels: {instance: a, pool: p, severity: critical}
            exp_annotations: {summary: "Pool p on a is inactive or does not answer; check its storage."}

  - interval: 1m
    input_series:
      - {series: 'kvmops_pool_available_bytes{instance="a", pool="p"}', values: 11x9 5x9}
      - {series: 'kvmops_pool_capacity_bytes{instance="a", pool="p"}', values: 100x19}
      - {series: 'kvmops_pool_available_bytes{instance="a", pool="empty"}', values: 0x19}
      - {series: 'kvmops_pool_capacity_bytes{instance="a", pool="empty"}', values: 0x19}
    alert_rule_test:
      - {alertname: KvmPoolAlmostFull, eval_time: 9m}
      - alertname: KvmPoolAlmostFull
        eval_time: 16m
        exp_alerts:
          - exp_labels: {instance: a, pool: p, severity: critical}
            exp_annotations: {summary: "Pool p on a has 5% free; free space before its VMs pause."}

  - interval: 1m
    input_series:
      - {series: 'kvmops_pool_available_bytes{instance="a", pool="p"}', values: 450-1x150}
      - {series: 'kvmops_pool_capacity_bytes{instance="a", pool="p"}', values: 1000x150}
      - {series: 'kvmops_pool_available_bytes{instance="a", pool="steady"}', values: 200x150}
      - {series: 'kvmops_pool_capacity_bytes{instance="a", pool="steady"}', values: 1000x150}
    alert_rule_test:
      - {alertname: KvmPoolFillingUp, eval_time: 90m}
      - alertname: KvmPoolFillingUp
        eval_time: 2h
        exp_alerts:
          - exp_labels: {instance: a, pool: p, severity: warning}
            exp_annotations: {summary: "Pool p on a will be full within a day; free space, or move disks."}

  - interval: 1m
    input_series:
      - {series: 'kvmops_vm_state{instance="a", uuid="u", vm="web", state="running"}', values: 1x3 stale}
      - {series: 'kvmops_vm_recent_events{instance="a", uuid="u", vm="web", kind="lifecycle", event="crashed"}', values: _x2 1x3 stale}
      - {series: 'kvmops_vm_state{instance="a", uuid="u", vm="web", state="crashed"}', values: _x4 1x9}
    alert_rule_test:
      - {alertname: KvmVmCrashed, eval_time: 1m}
      - alertname: KvmVmCrashed
        eval_time: 3m
        exp_alerts: &KvmVmCrashed
          - exp_labels: {instance: a, uuid: u, vm: web, severity: critical}
            exp_annotations: {summary: "VM web has crashed on a; see its log in /var/log/libvirt/qemu."}
      - {alertname: KvmVmCrashed, eval_time: 4m, exp_alerts: *KvmVmCrashed}
      - {alertname: KvmVmCrashed, eval_time: 12m, exp_alerts: *KvmVmCrashed}

  - interval: 1m
    input_series:
      - {series: 'kvmops_vm_state{instance="a", uuid="u", vm="web", state="running"}', values: 1x3 stale}
      - {series: 'kvmops_vm_recent_events{instance="a", uuid="u", vm="web", kind="io_error", event="error"}', values: _x2 1x3 stale}
      - {series: 'kvmops_vm_state{instance="a", uuid="u", vm="web", state="io_error"}', values: _x4 1x9}
    alert_rule_test:
      - {alertname: KvmVmIoError, eval_time: 1m}
      - alertname: KvmVmIoError
        eval_time: 3m
        exp_alerts: &KvmVmIoError
          - exp_labels: {instance: a, uuid: u, vm: web, severity: critical}
            exp_annotations: {summary: "A disk of VM web on a has failed; check its pool, and resume the VM if it is paused."}
      - {alertname: KvmVmIoError, eval_time: 4m, exp_alerts: *KvmVmIoError}
      - {alertname: KvmVmIoError, eval_time: 12m, exp_alerts: *KvmVmIoError}

  - interval: 1m
    input_series:
      - {series: 'kvmops_vm_state{instance="a", uuid="u", vm="web", state="running"}', values: 1x3 stale}
      - {series: 'kvmops_vm_recent_events{instance="a", uuid="u", vm="web", kind="watchdog", event="expired"}', values: _x2 1x3 stale}
      - {series: 'kvmops_vm_state{instance="a", uuid="u", vm="web", state="watchdog"}', values: _x4 1x9}
    alert_rule_test:
      - {alertname: KvmVmWatchdog, eval_time: 1m}
      - alertname: KvmVmWatchdog
        eval_time: 3m
        exp_alerts: &KvmVmWatchdog
          - exp_labels: {instance: a, uuid: u, vm: web, severity: warning}
            exp_annotations: {summary: "The watchdog of VM web on a has expired; check its guest."}
      - {alertname: KvmVmWatchdog, eval_time: 4m, exp_alerts: *KvmVmWatchdog}
      - {alertname: KvmVmWatchdog, eval_time: 12m, exp_alerts: *KvmVmWatchdog}

  - interval: 1m
    input_series:
      - {series: 'kvmops_vm_recent_events{instance="a", uuid="u", vm="web", kind="migration", event="failed"}', values: _x2 1x3 stale}
    alert_rule_test:
      - {alertname: KvmMigrationFailed, eval_time: 7m}
      - alertname: KvmMigrationFailed
        eval_time: 3m
        exp_alerts:
          - exp_labels: {instance: a, uuid: u, vm: web, severity: warning}
            exp_annotations: {summary: "VM web has not arrived on a; check that it still runs on its source."}

  - interval: 1m
    input_series:
      - {series: 'kvmops_vm_state{instance="a", uuid="u", vm="web", state="running"}', values: 1x20}
      - {series: 'kvmops_vm_state{instance="b", uuid="u", vm="web", state="running"}', values: 1 1 stale _x7 1x10}
    alert_rule_test:
      - {alertname: KvmVmRunsTwice, eval_time: 1m}
      - alertname: KvmVmRunsTwice
        eval_time: 17m
        exp_alerts:
          - exp_labels: {uuid: u, severity: critical}
            exp_annotations: {summary: "The VM with the UUID u runs on 2 hosts, and can destroy its disks; stop all but one."}
