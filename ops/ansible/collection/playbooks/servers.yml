- name: Set up Holdfast's servers
  hosts: holdfast_local:holdfast_dr
  become: true
  gather_facts: false
  any_errors_fatal: true
  roles: [holdfast.backup.server]
