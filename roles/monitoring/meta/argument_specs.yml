---
argument_specs:
  main:
    short_description: Record the use and the events of hosts and VMs
    description:
      - Samples each host, its VMs, and its pools every minute, into a database on the host and a file for the node exporter.
      - Writes the events of VMs to the journal and to the same database.
    version_added: 1.0.0
    author:
      - KVM Ops
    options:
      monitoring_active:
        description:
          - C(false) removes the services and the file for the node exporter. The history stays.
          - Inventory variable C(kvm_monitoring).
        type: bool
        default: true
      monitoring_hosts:
        description: Inventory names of all hosts of the cluster. The default is the hosts of the play.
        type: list
        elements: str
      monitoring_history_size:
        description:
          - Maximum size of the database of a host, from 16MiB to 16GiB. At this size, the oldest samples are deleted early.
          - Inventory variable C(kvm_history_size).
        type: str
        default: 256MiB
      monitoring_metrics_directory:
        description:
          - Directory of the textfile collector of the node exporter. It gets a link to the samples, unless this is empty.
          - Inventory variable C(kvm_metrics_directory).
        type: str
        default: /var/lib/prometheus/node-exporter
      monitoring_uri:
        description:
          - libvirt URI on each host. Only C(qemu:///system) is supported.
          - Inventory variable C(kvm_uri).
        type: str
