holdfast_installs: "{{ holdfast_host.versions['holdfast-agent'] != holdfast_version | string }}"
holdfast_entry: "{{ holdfast_client_defaults | combine(holdfast_client) }}"
holdfast_requests: "{{ ansible_play_batch | map('extract', hostvars, 'holdfast_request') | select('defined') | select | list }}"
holdfast_agents: "{{ ansible_play_batch | select('in', holdfast_plan.agents) | map('extract', holdfast_plan.agents) | list }}"
