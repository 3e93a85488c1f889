# Installs holdfast_package in holdfast_version. The package's own scripts restart what is running.

# In check mode, the package managers have neither the file nor the repository.
- name: Report the installation
  ansible.builtin.debug:
    msg: Would install {{ holdfast_package }} {{ holdfast_version }}.
  changed_when: true
  when: ansible_check_mode

- name: Install from the repository
  when: not ansible_check_mode and holdfast_repository | length > 0
  block:
    - name: Install with apt
      ansible.builtin.apt:
        name: "{{ holdfast_package }}={{ holdfast_version }}"
        update_cache: true
      when: holdfast_host.format == 'deb'

    - name: Install with dnf
      ansible.builtin.dnf:
        name: "{{ holdfast_package }}-{{ holdfast_version }}"
        update_cache: true
      when: holdfast_host.format == 'rpm'

- name: Install from a file
  when: not ansible_check_mode and holdfast_packages | length > 0
  block:
    - name: Make a folder for the package
      ansible.builtin.tempfile:
        state: directory
        path: /var/tmp
        prefix: holdfast-
      register: holdfast_upload

    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ holdfast_package_file }}"
        dest: "{{ holdfast_upload.path }}/"
        mode: '0644'
      diff: false
      register: holdfast_copied

    - name: Install the file with apt
      ansible.builtin.apt:
        deb: "{{ holdfast_copied.dest }}"
      when: holdfast_host.format == 'deb'

    - name: Install the file with dnf
      ansible.builtin.dnf:
        name: "{{ holdfast_copied.dest }}"
        # The file may be unsigned, and has come from the control node.
        disable_gpg_check: true
      when: holdfast_host.format == 'rpm'
  always:
    - name: Remove the copy
      ansible.builtin.file:
        path: "{{ holdfast_upload.path }}"
        state: absent
      when: holdfast_upload.path is defined
