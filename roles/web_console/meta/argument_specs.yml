---
argument_specs:
  main:
    short_description: Serve the consoles of VMs to browsers
    description:
      - Installs noVNC, spice-html5, and websockify from the distribution, and serves them with HTTPS on each host.
      - A console opens only with a link of M(kvmops.datacenter.kvm_console). The graphics devices of the VMs are not changed.
    version_added: 1.0.0
    author:
      - KVM Ops
    options:
      web_console_active:
        description:
          - C(false) ends all consoles, and removes the service, its key, and its firewall rules. The packages stay installed.
          - Inventory variable C(kvm_web_console).
        type: bool
        default: true
      web_console_hosts:
        description: Inventory names of all hosts of the cluster. The default is the hosts of the play.
        type: list
        elements: str
      web_console_address:
        description:
          - Name or IP address under which browsers reach this host. The default is its C(ansible_host) or its name.
          - Inventory variable C(kvm_console_address).
        type: str
        default: ""
      web_console_port:
        description:
          - TCP port of the web console.
          - Inventory variable C(kvm_console_port).
        type: int
        default: 6080
      web_console_firewall:
        description:
          - Allow the port only for O(web_console_clients). C(false) deletes these rules.
          - Inventory variable C(kvm_firewall).
        type: bool
        default: true
      web_console_clients:
        description:
          - IP addresses or networks that can reach the port.
        type: list
        elements: str
        default: [0.0.0.0/0, "::/0"]
      web_console_certificate:
        description:
          - Path of your own certificate on the host, in PEM format, followed by those of its issuers. By default, the certificate authority of
            the cluster issues one.
          - Inventory variable C(kvm_console_certificate).
        type: str
        default: ""
      web_console_key:
        description:
          - Path of the unencrypted key of that certificate on the host.
          - Inventory variable C(kvm_console_key).
        type: str
        default: ""
      web_console_certificate_days:
        description:
          - Number of days for which a certificate of the authority is valid.
          - Inventory variable C(kvm_certificate_days).
        type: int
        default: 365
      web_console_renew_days:
        description:
          - Renew it if it expires in less than this number of days.
          - Inventory variable C(kvm_renew_days).
        type: int
        default: 90
      web_console_ca_host:
        description:
          - Machine that has the certificate authority. The default is the control node.
          - Inventory variable C(kvm_ca_host).
        type: str
        default: localhost
      web_console_ca_directory:
        description: Directory of the certificate authority on that machine. It is created if the hosts do not trust one yet.
        type: str
        default: "~/.local/share/kvmops/ca/kvm_hosts"
      web_console_ca_generation:
        description:
          - Number of the certificate authority.
          - Inventory variable C(kvm_ca_generation).
        type: int
        default: 1
      web_console_uri:
        description:
          - libvirt URI on each host. Only C(qemu:///system) is supported.
          - Inventory variable C(kvm_uri).
        type: str
