# Check mode changes nothing, so later tasks must be told what they would have found.
- name: Remember what would have changed
  ansible.builtin.set_fact:
    holdfast_would_change: "{{ holdfast_planned + holdfast_applied.clients }}"
  when: ansible_check_mode and holdfast_applied is changed
  run_once: true
  delegate_to: "{{ holdfast_operator_host }}"
  delegate_facts: true
