# The host on which the holdfast command runs.
holdfast_operator_host: "{{ (groups.holdfast_operator | default([]) + groups.holdfast_local | default([])) | first | default('') }}"

# A playbook of a collection has no folder of the user's, so relative paths start at the inventory.
holdfast_base: "{{ inventory_dir | default(lookup('ansible.builtin.env', 'PWD'), true) }}"
holdfast_config_file: "{{ [holdfast_base, holdfast_config | expanduser] | path_join }}"
holdfast_key_file: "{{ [holdfast_base, holdfast_repository_key | expanduser] | path_join }}"
holdfast_package_names:
  deb: "{{ holdfast_package }}_{{ holdfast_version }}_amd64.deb"
  rpm: "{{ holdfast_package }}-{{ holdfast_version }}-1.x86_64.rpm"
holdfast_package_file: "{{ [holdfast_base, holdfast_packages | expanduser, holdfast_package_names[holdfast_host.format]] | path_join }}"

# In check mode: whether earlier tasks would have changed the cluster, and which clients; '*' if that is unknown.
holdfast_earlier_changes: "{{ hostvars[holdfast_operator_host].holdfast_would_change is defined }}"
holdfast_planned: "{{ hostvars[holdfast_operator_host].holdfast_would_change | default([]) }}"
