# A condition on the role would skip each run_once task if the first host does not meet it. An include leaves that host out.
- name: Set up the agents
  ansible.builtin.include_tasks: agents.yml
