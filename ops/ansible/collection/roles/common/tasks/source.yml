# Fails unless holdfast_package can be installed.
- name: Require a source of packages
  ansible.builtin.fail:
    msg: Set either holdfast_packages, the folder that ops/package has made, or holdfast_repository, its URL.
  when: (holdfast_packages | length > 0) == (holdfast_repository | length > 0)

- name: Require the package file
  ansible.builtin.fail:
    msg: There is no file {{ holdfast_package_file }}. Check holdfast_packages and holdfast_version.
  when: holdfast_packages | length > 0 and holdfast_package_file is not file
