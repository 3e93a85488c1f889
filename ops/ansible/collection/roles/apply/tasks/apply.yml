- name: Apply the configuration file
  holdfast.backup.apply:
    source: "{{ holdfast_config }}"
    content: "{{ lookup('ansible.builtin.file', holdfast_config_file, rstrip=false) | string }}"
    prune: "{{ holdfast_prune }}"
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
