- name: Refuse a login in the repository's URL
  ansible.builtin.fail:
    msg: Take the user and password out of holdfast_repository, since logs would show them. If the server needs a login, use holdfast_packages.
  when: holdfast_repository is search('//[^/]*@')

- name: Configure the repository
  vars:
    holdfast_url: "{{ holdfast_repository | regex_replace('/+$', '') }}"
    holdfast_keys:
      deb: /usr/share/keyrings/holdfast.asc
      rpm: /etc/pki/rpm-gpg/RPM-GPG-KEY-holdfast
    holdfast_lists:
      deb: /etc/apt/sources.list.d/holdfast.list
      rpm: /etc/yum.repos.d/holdfast.repo
    holdfast_entries:
      deb: |
        deb [signed-by={{ holdfast_keys.deb }}] {{ holdfast_url }}/apt ./
      rpm: |
        [holdfast]
        name=Holdfast
        baseurl={{ holdfast_url }}/rpm
        gpgcheck=1
        repo_gpgcheck=1
        gpgkey=file://{{ holdfast_keys.rpm }}
  block:
    # The key comes from the control node, so that whoever serves the repository cannot replace it.
    - name: Trust the repository's key
      ansible.builtin.copy:
        src: "{{ holdfast_key_file }}"
        dest: "{{ holdfast_keys[holdfast_host.format] }}"
        mode: '0644'

    - name: Add the repository
      ansible.builtin.copy:
        content: "{{ holdfast_entries[holdfast_host.format] }}"
        dest: "{{ holdfast_lists[holdfast_host.format] }}"
        mode: '0644'
