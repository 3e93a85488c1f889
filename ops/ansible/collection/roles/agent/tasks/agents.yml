# The tasks with run_once ask the cluster about all hosts together.
- name: Require a host for the holdfast command
  ansible.builtin.fail:
    msg: Put a server into the group holdfast_local, or an operator's machine into holdfast_operator.
  when: holdfast_operator_host | length == 0
  run_once: true

- name: Inspect the host
  holdfast.backup.host_info:
  register: holdfast_host

- name: Refuse a downgrade
  ansible.builtin.fail:
    msg: The agent has version {{ holdfast_host.versions['holdfast-agent'] }}, and cannot go back to {{ holdfast_version }}. Set holdfast_version.
  when: holdfast_host.versions['holdfast-agent'] | default('0', true) is version(holdfast_version | string, '>')

- name: Check the source of the package
  ansible.builtin.import_role:
    name: holdfast.backup.common
    tasks_from: source.yml
  vars:
    holdfast_package: holdfast-agent
  when: holdfast_installs

- name: Describe the agent
  ansible.builtin.set_fact:
    holdfast_request:
      host: "{{ inventory_hostname }}"
      client: "{{ holdfast_stand_in_for or holdfast_client_name }}"
      site: "{{ 'dr' if holdfast_stand_in_for else 'local' }}"
      entry: "{{ {'address': holdfast_address} | combine(holdfast_entry) if holdfast_entry and not holdfast_stand_in_for else {} }}"
      public_keys: "{{ holdfast_host.agents }}"
      installs: "{{ holdfast_version | string if holdfast_installs else '' }}"
      reenrol: "{{ holdfast_reenrol | bool }}"

- name: Find the agents that must join
  holdfast.backup.agent_plan:
    hosts: "{{ holdfast_requests }}"
    planned: "{{ holdfast_planned }}"
    has_passphrase: "{{ holdfast_passphrase | length > 0 }}"
    context: "{{ holdfast_context }}"
  register: holdfast_plan
  run_once: true
  delegate_to: "{{ holdfast_operator_host }}"

# Ansible walks the whole plan each time that a task names it.
- name: Keep this host's part of the plan
  ansible.builtin.set_fact:
    holdfast_agent: "{{ holdfast_plan.agents[inventory_hostname] }}"

- name: Stop where the agent cannot be set up
  ansible.builtin.fail:
    msg: "{{ holdfast_agent.problem }}"
  when: holdfast_agent.problem | length > 0

# After the checks, so that a refused host does not get the address of a client that works.
- name: Add and update the inventory's clients
  holdfast.backup.apply:
    source: the inventory
    clients: "{{ holdfast_requests | selectattr('entry') | items2dict('client', 'entry') }}"
    accept_loss: "{{ holdfast_accept_loss }}"
    after_changes: "{{ holdfast_earlier_changes }}"
    passphrase: "{{ holdfast_passphrase }}"
    context: "{{ holdfast_context }}"
  register: holdfast_applied
  run_once: true
  delegate_to: "{{ holdfast_operator_host }}"

- name: Remember what would have changed
  ansible.builtin.import_role:
    name: holdfast.backup.common
    tasks_from: remember.yml

- name: Forget the request, since a later use of the role may leave this host out
  ansible.builtin.set_fact:
    holdfast_request: {}

- name: Configure the repository
  ansible.builtin.import_role:
    name: holdfast.backup.common
    tasks_from: repository.yml
  when: holdfast_repository | length > 0

- name: Install or upgrade the agent
  ansible.builtin.include_role:
    name: holdfast.backup.common
    tasks_from: install.yml
  vars:
    holdfast_package: holdfast-agent
  when: holdfast_installs

- name: Invite the agents
  holdfast.backup.invite_agents:
    agents: "{{ holdfast_agents | selectattr('joins') | list }}"
    passphrase: "{{ holdfast_passphrase }}"
    context: "{{ holdfast_context }}"
  register: holdfast_invited
  no_log: true
  failed_when: false
  run_once: true
  delegate_to: "{{ holdfast_operator_host }}"

- name: Show why the agent was not invited
  ansible.builtin.fail:
    msg: "{{ holdfast_invited.msg }}"
  when: holdfast_agent.joins and holdfast_invited.tokens is not defined

- name: Join the cluster
  holdfast.backup.join:
    token: "{{ holdfast_invited.tokens[holdfast_agent.invitation] | default('') }}"
  when: holdfast_agent.joins

# A join starts the agent itself.
- name: Run the agent
  ansible.builtin.systemd:
    name: holdfast-agent@{{ holdfast_agent.instance }}
    enabled: true
    state: started
  when: not holdfast_agent.joins and not (ansible_check_mode and holdfast_installs)

- name: Connect to the agents
  holdfast.backup.probe:
    agents: "{{ holdfast_agents }}"
    updates: "{{ holdfast_applied.updates | default({}) }}"
  register: holdfast_probed
  when: holdfast_verify | bool and not ansible_check_mode
  run_once: true
  delegate_to: "{{ holdfast_operator_host }}"

- name: Require that the agent can be reached
  ansible.builtin.fail:
    msg: >-
      {{ holdfast_operator_host }} cannot connect to the agent at {{ holdfast_probed.errors[inventory_hostname] }}, so there will be no backup.
      Open that port, or correct the client's address or "listen" in its agent.json.
  when: inventory_hostname in holdfast_probed.errors | default({})
