---
# Configuration of all scenarios. The molecule.yml of a scenario overrides it.
# The scenario `default` starts the lab before all other scenarios, and stops it after them.
prerun: false
shared_state: true
ansible:
  cfg:
    defaults:
      callback_result_format: yaml
      collections_path: ${MOLECULE_PROJECT_DIRECTORY}/.cache/collections
    ssh_connection:
      pipelining: true
  env:
    ANSIBLE_COLLECTIONS_PATH: ${MOLECULE_PROJECT_DIRECTORY}/.cache/collections
  executor:
    backend: ansible-playbook
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/extensions/molecule/inventory/
  playbooks:
    create: ${MOLECULE_PROJECT_DIRECTORY}/extensions/molecule/default/create.yml
    destroy: ${MOLECULE_PROJECT_DIRECTORY}/extensions/molecule/default/destroy.yml
scenario:
  test_sequence:
    - create
    - converge
    - idempotence
    - verify
    - cleanup
    - destroy
verifier:
  name: ansible
