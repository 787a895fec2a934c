---
argument_specs:
  main:
    short_description: Manage the template library of a cluster
    description:
      - Creates, updates, and deletes the templates of a cluster. One host imports templates into shared pools.
      - Templates can refer to images by name. The names are defined in image catalogs, and in the osinfo-db of the host.
    version_added: 1.0.0
    author:
      - KVM Ops
    options:
      template_library_templates:
        description:
          - List of templates, with the options of M(kvmops.datacenter.kvm_template).
          - Instead of C(url), C(src), or C(path), set C(image) to the name of an image in a catalog. Options of the template take precedence
            over those in the catalog.
          - Templates without C(pool) are stored in the first pool with the role C(templates), or in the pool C(default).
          - Inventory variable C(kvm_templates).
        type: list
        elements: dict
        default: []
      template_library_only:
        description:
          - Names or patterns of the entries to manage, as a list or as text with commas. The default is all entries.
          - Inventory variable C(kvm_only_templates).
        type: raw
        default: []
      template_library_pools:
        description:
          - List of the cluster's storage pools, in the format of the role P(kvmops.datacenter.storage#role).
          - Inventory variable C(kvm_pools).
        type: list
        elements: dict
        default: []
      template_library_catalog:
        description:
          - Directories of the control node with image catalogs, in the format of the lookup
            P(kvmops.datacenter.image_catalog#lookup). They take precedence over the catalog of the role.
          - Images that are in no catalog are looked up in the osinfo-db of the host.
          - Inventory variable C(kvm_image_catalog).
        type: list
        elements: path
        default: []
      template_library_glance_url:
        description:
          - Endpoint of OpenStack Glance, for templates whose C(image) is V(glance:NAME) or V(glance:ID).
          - Inventory variable C(kvm_glance_url).
        type: str
        default: ""
      template_library_glance_token:
        description:
          - Token for that endpoint.
          - Inventory variable C(kvm_glance_token).
        type: str
        default: ""
        no_log: true
      template_library_hosts:
        description: Inventory names of all hosts of the cluster. The default is the hosts of the play.
        type: list
        elements: str
      template_library_peer_uris:
        description:
          - libvirt URIs under which the hosts of the cluster reach each other, by host name, such as
            C(qemu+ssh://root@10.0.1.11/system). Use addresses in the migration network.
          - If the first host of the cluster has a URI, only this host imports templates into local pools, and the other hosts copy them
            from there (C(peers) of M(kvmops.datacenter.kvm_template)). Otherwise, each host imports them.
        type: dict
        default: {}
      template_library_trash_days:
        description:
          - Days that deleted images stay in the trash of their pool. V(0) deletes them at once.
          - Inventory variable C(kvm_trash_days).
        type: int
        default: 3
      template_library_uri:
        description:
          - libvirt URI on each host. The default is C(qemu:///system).
          - Inventory variable C(kvm_uri).
        type: str
