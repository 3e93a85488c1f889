# Both RPMs. The script 'native' stages their files, and defines the macros that are not defined here.

# The files stay as they are: an AOT cache fits only the runtime and jars, with their times, that it was trained with.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
# The rpm of RHEL 7 cannot read zstd, and one in FIPS mode refuses MD5.
%global _binary_payload w%{gzip_level}.gzdio
%global _binary_filedigest_algorithm 8
%global _buildhost localhost
%global use_source_date_epoch_as_buildtime 1
%global _build_name_fmt %%{NAME}-%%{VERSION}-%%{RELEASE}.%%{ARCH}.rpm

Name: %{package_name}
Version: %{package_version}
Release: 1
Summary: %{package_summary}
# rpm needs the tag. This is SPDX's word for no statement.
License: NOASSERTION
Packager: %{maintainer}
# A scan would offer the runtime's libraries to other packages, and require X11 for parts that Holdfast never loads.
AutoReqProv: no
Requires: libc.so.6(GLIBC_2.17)(64bit)
%if "%{name}" == "holdfast-server"
Requires: /usr/sbin/useradd
%endif

%description
%include %{staged}/description

%install
cp -al '%{staged}/rpm/.' '%{buildroot}'

%files -f %{staged}/files
%defattr(-,root,root,-)

# Not post: on an upgrade, that runs while the old version's files are still there.
%posttrans
DPKG_MAINTSCRIPT_PACKAGE=%{name}
set -- configure
%include %{staged}/postinst

# The argument is the number of versions that stay installed.
%preun
[ "$1" = 0 ] || exit 0
DPKG_MAINTSCRIPT_PACKAGE=%{name}
set -- remove
%include %{staged}/prerm

%postun
[ "$1" = 0 ] || exit 0
DPKG_MAINTSCRIPT_PACKAGE=%{name}
set -- purge
%include %{staged}/postrm
