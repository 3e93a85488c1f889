# docs/automation.md describes these. ops/ansible/build sets the version.
holdfast_version: '0.0'
holdfast_packages: ''
holdfast_repository: ''
holdfast_repository_key: holdfast.asc

holdfast_passphrase: ''
holdfast_context: ''
holdfast_address: "{{ hostvars[inventory_hostname].ansible_host | default(inventory_hostname) }}"

holdfast_cluster: ''
holdfast_dr_operator: dr-admin

holdfast_config: cluster.yaml
holdfast_prune: false
holdfast_accept_loss: false

holdfast_client_name: "{{ inventory_hostname }}"
holdfast_client_defaults: {}
holdfast_client: {}
holdfast_stand_in_for: ''
holdfast_reenrol: false
holdfast_verify: true
