---
- name: Show the packages to install
  ansible.builtin.debug:
    msg: install {{ __host_onboarding_facts.missing_packages | join(', ') }}
  changed_when: true
  when: ansible_check_mode
  tags: [packages]

- name: Install the packages
  # The playbook drift uses the keyword check_mode, which does not set this variable.
  when: not ansible_check_mode and __kvm_drift is undefined
  tags: [packages]
  environment:
    DEBIAN_FRONTEND: noninteractive
    # Ubuntu would restart services, such as libvirt-guests.
    NEEDRESTART_SUSPEND: "1"
  block:
    # The next run then accepts partly installed packages. The entry libvirt restarts it, which loads new drivers.
    - name: Add the installation to the journal
      ansible.builtin.command:
        cmd: install -D --mode=644 /dev/null {{ __host_onboarding_journal }}/{{ item }}
        creates: "{{ __host_onboarding_journal }}/{{ item }}"
      loop: [packages, libvirt]
      when: item == 'packages' or __host_onboarding_facts.missing_packages | select('match', 'libvirt-daemon-') | length > 0

    - name: Complete an interrupted installation
      when: __host_onboarding_facts.package_manager == 'apt' and 'packages' in __host_onboarding_facts.interrupted
      block:
        - name: Configure the unpacked packages
          ansible.builtin.command:
            cmd: dpkg --configure --pending --force-confdef --force-confold
          register: __host_onboarding_dpkg
          changed_when: __host_onboarding_dpkg.stdout | length > 0
          # 1: packages or dependencies are incomplete, which the next task corrects. 2: the earlier run still has the lock.
          failed_when: __host_onboarding_dpkg.rc not in [0, 1]
          retries: 120

        - name: Install incomplete packages and missing dependencies
          # The module apt repairs nothing if the named packages are installed.
          ansible.builtin.command:
            argv: [apt-get, install, --fix-broken, --yes, --no-remove, --no-install-recommends, -o, DPkg::Lock::Timeout=600]
          changed_when: true

    - name: Install the missing packages
      ansible.builtin.import_tasks: install.yml
      vars:
        __host_onboarding_install: "{{ __host_onboarding_facts }}"

    - name: Delete the installation from the journal
      ansible.builtin.file:
        path: "{{ __host_onboarding_journal }}/packages"
        state: absent
