- name: Run the node
  ansible.builtin.systemd:
    name: holdfast-server@{{ holdfast_node }}
    enabled: true
    state: started
  register: holdfast_started
  when: not (ansible_check_mode and (holdfast_is_new or not holdfast_installed))

- name: Wait until the node has its role
  ansible.builtin.command: holdfast node list --json
  register: holdfast_nodes
  changed_when: false
  until: >-
    holdfast_nodes.rc == 0
    and holdfast_nodes.stdout | from_json | selectattr('node', 'eq', holdfast_node) | selectattr('reachable')
      | selectattr('role', 'in', ['ACTIVE', 'STANDBY']) | list | length > 0
  retries: 60
  delay: 2
  delegate_to: "{{ holdfast_first }}"
  when: holdfast_is_new and not ansible_check_mode

- name: Remember that the cluster cannot be asked yet
  ansible.builtin.set_fact:
    holdfast_would_change: ['*']
  when: ansible_check_mode and holdfast_is_local and (holdfast_started is skipped or holdfast_started.status.ActiveState != 'active')
  delegate_to: "{{ item }}"
  delegate_facts: true
  loop: "{{ [holdfast_first, holdfast_operator_host] | unique }}"
