# Included for the same reason as the agent role's tasks.
- name: Apply the configuration
  ansible.builtin.include_tasks: apply.yml
