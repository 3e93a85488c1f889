- name: Install, enrol and upgrade Holdfast's agents
  hosts: holdfast_agents
  become: true
  gather_facts: false
  roles: [holdfast.backup.agent]
