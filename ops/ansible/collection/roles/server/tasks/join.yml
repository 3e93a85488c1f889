# Joins this host as holdfast_member: the DR node at an address, or an operator with a name.
- name: Invite {{ holdfast_member.kind }}
  holdfast.backup.invite_member:
    kind: "{{ holdfast_member.kind }}"
    name: "{{ holdfast_member.name }}"
    after_changes: "{{ holdfast_earlier_changes }}"
    passphrase: "{{ holdfast_passphrase }}"
  register: holdfast_invited
  no_log: true
  failed_when: false
  delegate_to: "{{ holdfast_first }}"

- name: Show why there is no invitation
  ansible.builtin.fail:
    msg: "{{ holdfast_invited.msg }}"
  when: holdfast_invited.token is not defined

- name: Join as {{ holdfast_member.kind }}
  holdfast.backup.join:
    token: "{{ holdfast_invited.token }}"
