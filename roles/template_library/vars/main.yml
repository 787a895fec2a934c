---
# Internal variables. They are templates, so their values can change during the run.

__template_library_variable_errors: "{{ query('kvmops.datacenter.variable_errors') }}"
__template_library_layout: "{{ template_library_pools | kvmops.datacenter.cluster_pools }}"
__template_library_default_pool: "{{ __template_library_layout.roles.templates | default('default') }}"
__template_library_shared_pools: "{{ __template_library_layout.shared | map(attribute='name') }}"

# Hosts of the cluster that take part in this run and have not failed.
__template_library_active_hosts: "{{ template_library_hosts | select('in', ansible_play_hosts) }}"

# Images on shared storage that the other hosts use. None for hosts that did not report them.
__template_library_other_hosts: >-
  {%- set needed = {} -%}
  {%- for host in template_library_hosts if host != inventory_hostname -%}
  {%- set _ = needed.update({host: (hostvars[host].__template_library_images_in_use | default({})).images_in_use | default(none)
                                   if host in __template_library_active_hosts else none}) -%}
  {%- endfor -%}
  {{ needed }}

# The user's directories come last, because later entries override earlier ones.
__template_library_catalog: >-
  {{ lookup('kvmops.datacenter.image_catalog',
            *([role_path ~ '/files/catalog'] + [template_library_catalogue | default([]), template_library_catalog] | flatten)) }}
__template_library_unknown_images: >-
  {{ template_library_templates | selectattr('image', 'defined') | map(attribute='image')
     | reject('in', __template_library_catalog) | unique }}
__template_library_desired_templates: >-
  {{ template_library_templates | kvmops.datacenter.resolve_images(
       __template_library_catalog, __template_library_default_pool, __template_library_osinfo_images.images | default([])) }}

# libvirt URI of the first host, from which the other hosts copy templates. Empty on the first host, and if it has no URI.
__template_library_source_uris: >-
  {{ __template_library_active_hosts[:1] | difference([inventory_hostname])
     | select('in', template_library_peer_uris) | map('extract', template_library_peer_uris) }}

# The first host creates all templates, and the other hosts those in local pools.
__template_library_host_templates: >-
  {{ __template_library_desired_templates
     | rejectattr('pool', 'in', __template_library_shared_pools if inventory_hostname != __template_library_active_hosts[0] else [])
     | map('combine', {'peers': __template_library_source_uris}, list_merge='prepend') }}
