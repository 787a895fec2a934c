---
# Other roles use these tasks too. __host_onboarding_install has package_manager, missing_packages, and perhaps repositories.
- name: Show the packages to install
  ansible.builtin.debug:
    msg: install {{ __host_onboarding_install.missing_packages | join(', ') }}
  changed_when: true
  when: ansible_check_mode

- name: Install the packages with apt
  ansible.builtin.apt:
    name: "{{ __host_onboarding_install.missing_packages }}"
    update_cache: true
    install_recommends: false
    fail_on_autoremove: true
    lock_timeout: 600
  environment:
    # Ubuntu would restart services, such as libvirt-guests.
    NEEDRESTART_SUSPEND: "1"
  when: not ansible_check_mode and __kvm_drift is undefined and __host_onboarding_install.package_manager == 'apt'

- name: Install the packages with dnf
  ansible.builtin.dnf:
    name: "{{ __host_onboarding_install.missing_packages }}"
    enablerepo: "{{ __host_onboarding_install.repositories | default([]) }}"
    install_weak_deps: false
    lock_timeout: 600
  when: not ansible_check_mode and __kvm_drift is undefined and __host_onboarding_install.package_manager == 'dnf'
