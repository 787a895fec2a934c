---
bugfixes:
  - docs - name the mount options of GlusterFS with which a short live migration of a VM with backups does not fail.
