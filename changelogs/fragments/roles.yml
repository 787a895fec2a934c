---
major_changes:
  - >-
    role storage, storage playbook - new role and playbook that create the storage pools of a cluster from
    ``kvm_pools``, and compare shared pools between its hosts. Type, target, content, and write access are compared. The
    run fails on hosts that differ from the first host. Set ``kvm_check_storage`` to false to disable the comparison.
  - >-
    role template_library, templates playbook - new role and playbook that create the templates of a cluster. Templates
    without a pool are stored in the pool with the role ``templates``. ``image`` is the name of an image in a catalog,
    or in the osinfo-db of the host.
minor_changes:
  - >-
    kvm_pools - support ``role`` and ``read_only``. Unknown options of pools and templates are rejected. They were
    ignored.
  - >-
    kvm_pool_check - new module for the comparison of shared pools.
  - >-
    kvm_image_info - new module that lists the cloud images in osinfo-db.
  - >-
    cluster_pools, resolve_images - new filters.
  - >-
    image_catalog - new lookup.
