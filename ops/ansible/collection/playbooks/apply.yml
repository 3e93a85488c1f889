- name: Apply Holdfast's configuration
  hosts: "{{ 'holdfast_operator' if groups.holdfast_operator | default([]) else 'holdfast_local' }}"
  become: true
  gather_facts: false
  roles: [holdfast.backup.apply]
