---
# Fulfills one request of a user, who is known from sudo or AWX. docs/self-service.md describes the requests.
# Users can read the output in AWX, so no task returns what it has read.
- name: Fulfill the request of a user
  hosts: kvm_hosts
  gather_facts: false
  # All control nodes must lock the hosts in the same order.
  order: sorted
  tasks:
    # Must be first, and outside of any block: the variables of a refused job must not reach a connection.
    - name: Check the control node
      kvmops.datacenter._begin:
        job_template: self_service
      run_once: true
      tags: [always]

    - name: Identify the user, and read the request
      kvmops.datacenter._request:
        phase: admit
      run_once: true

    - name: Process the request
      block:
        - name: Wait for other requests, and read the hosts
          kvmops.datacenter._request:
            phase: read
          register: __kvm_host

        - name: Check the rights of the user
          kvmops.datacenter._request:
            phase: plan
          run_once: true
          register: __kvm_request

        - name: End the rights of the last user
          ansible.builtin.include_tasks: tasks/self_service/rights.yml
          when: __kvm_request.changes_rights | default(false)

        - name: Count the use of quotas
          kvmops.datacenter._request:
            phase: count

        - name: Fulfill the request
          kvmops.datacenter._request:
            phase: apply

        - name: Find out whether rights have changed
          kvmops.datacenter._request:
            phase: review
          run_once: true
          register: __kvm_request

        - name: Pass the rights on to the hosts
          ansible.builtin.include_tasks: tasks/self_service/rights.yml
          when: __kvm_request.changes_rights
      always:
        - name: Log the outcome, and admit the next request
          kvmops.datacenter._request:
            phase: end

    - name: Prepare the answer
      kvmops.datacenter._request:
        phase: answer
      run_once: true
      register: __kvm_answer

    - name: Answer
      ansible.builtin.debug:
        msg: "{{ __kvm_answer.lines }}"
      run_once: true
      failed_when: not __kvm_answer.is_done
