---
# The user's directories come last, because later entries override earlier ones.
__template_library_catalog: >-
  {{ lookup('kvmops.datacenter.image_catalog',
            *([role_path ~ '/files/catalog'] + [template_library_catalogue | default([]), template_library_catalog] | flatten)) }}
__template_library_part: "{{ (__template_library_others if __kvm_step.is_copy else __template_library_plan).hosts[inventory_hostname] }}"
