- name: Require one server for each site
  ansible.builtin.fail:
    msg: Put one host into the group holdfast_local, and at most one other into holdfast_dr. Do not leave either out with --limit or serial.
  when: >-
    groups.holdfast_local | default([]) | length != 1 or holdfast_servers | length > 2
    or holdfast_servers | sort != ansible_play_batch | sort
  run_once: true

- name: Inspect the host
  holdfast.backup.host_info:
  register: holdfast_host

# Otherwise a reinstalled local server would become a second, empty cluster.
- name: Refuse a node of another cluster
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }} has node {{ holdfast_host.nodes | join(', ') }}, which is not the {{ holdfast_node }} of a cluster that {{ holdfast_first }} belongs to.
      Correct the inventory. If a server was reinstalled, follow docs/runbooks/lost-node.md.
  when:
    - holdfast_host.nodes | length > 0
    - holdfast_is_new or holdfast_host.nodes[holdfast_node] != hostvars[holdfast_first].holdfast_host.nodes.l1 | default('')

- name: Require the cluster's name
  ansible.builtin.fail:
    msg: Set holdfast_cluster to the name of the new cluster.
  when: holdfast_is_local and holdfast_is_new and holdfast_cluster | length == 0

- name: Require the passphrase
  ansible.builtin.fail:
    msg: Set holdfast_passphrase, best with ansible-vault. It needs at least 8 characters.
  when: (holdfast_is_new or holdfast_adds_operator) and holdfast_passphrase | string | length < 8

- name: Check the source of the package
  ansible.builtin.import_role:
    name: holdfast.backup.common
    tasks_from: source.yml
  vars:
    holdfast_package: holdfast-server
  when: not holdfast_installed

- name: Leave another version alone
  ansible.builtin.debug:
    msg: The server has version {{ holdfast_installed }}, not {{ holdfast_version }}, and keeps it. Nodes are upgraded in turn; see docs/packages.md.
  when: holdfast_installed not in ['', holdfast_version | string]

- name: Configure the repository
  ansible.builtin.import_role:
    name: holdfast.backup.common
    tasks_from: repository.yml
  when: holdfast_repository | length > 0

- name: Install the server
  ansible.builtin.include_role:
    name: holdfast.backup.common
    tasks_from: install.yml
  vars:
    holdfast_package: holdfast-server
  when: not holdfast_installed

- name: Create the cluster
  holdfast.backup.init:
    name: "{{ holdfast_cluster }}"
    host: "{{ holdfast_address }}"
    passphrase: "{{ holdfast_passphrase }}"
  when: holdfast_is_local and holdfast_is_new

- name: Run the local node
  ansible.builtin.import_tasks: start.yml
  when: holdfast_is_local

- name: Add the DR site
  ansible.builtin.import_tasks: join.yml
  vars:
    holdfast_member: {kind: dr, name: "{{ holdfast_address }}"}
  when: not holdfast_is_local and holdfast_is_new

- name: Run the DR node
  ansible.builtin.import_tasks: start.yml
  when: not holdfast_is_local

- name: Add an operator at DR, who can fail over
  ansible.builtin.import_tasks: join.yml
  vars:
    holdfast_member: {kind: operator, name: "{{ holdfast_dr_operator }}"}
  when: holdfast_adds_operator

# 'key rotate' revokes the other operators, and a failover needs the one at DR.
- name: Require that the cluster accepts this server's operator
  ansible.builtin.command: holdfast node list
  register: holdfast_asked
  changed_when: false
  check_mode: false
  until: holdfast_asked.rc == 0
  retries: 15
  delay: 2
  when: holdfast_host.has_operator and not holdfast_earlier_changes

- name: Say what is left to do
  ansible.builtin.debug:
    msg:
      - Move /srv/holdfast/root to offline storage.
      - Keep a copy of /srv/holdfast/nodes/l1/mbr.json off-site, away from the passphrase.
      - "For the web console's first password: holdfast user set admin --reset"
  when: holdfast_is_local and holdfast_is_new and not ansible_check_mode
