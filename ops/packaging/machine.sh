# shellcheck shell=bash disable=SC2154 # $bare, $packages and $work are the caller's
# Boots a copy of $bare in $work/root, with its own systemd and loopback alone, and $packages at /packages.
# 'there' runs a command in it. When the caller exits, the machine is stopped and $work removed.
cp -a "$bare" "$work/root"
# Its cgroups lie below one of its own, whatever manages this machine's.
groups=()
below() { groups+=("$1$(sed -n "s/^[0-9]*:$2://p" /proc/self/cgroup)/${work##*/}"); }
for tree in $(findmnt -rno TARGET -t cgroup2); do below "$tree" ''; done
for tree in $(findmnt -rno TARGET -t cgroup -O name=systemd); do below "$tree" name=systemd; done
mkdir "${groups[@]}"
(
    for group in "${groups[@]}"; do echo $BASHPID >"$group/cgroup.procs"; done
    exec systemd-nspawn --quiet --boot --register=no --keep-unit --private-network --link-journal=no --console=passive \
        --machine "${work##*/}" --directory "$work/root" --bind-ro "$packages:/packages" --tmpfs /tmp:mode=1777 \
        --system-call-filter='landlock_create_ruleset landlock_add_rule landlock_restrict_self'
) >"$work/console" 2>&1 &
nspawn=$!
there() { nsenter --target "$(pgrep -P $nspawn -x systemd)" --all env -i HOME=/root PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive "$@" </dev/null; }
end() {
    local code=$?
    set +e
    ((code == 0)) || there journalctl --no-pager -n 40 -u 'holdfast-*' || tail "$work/console"
    kill $nspawn
    wait
    find "${groups[@]}" -depth -type d -delete
    rm -rf --one-file-system "$work"
}
trap end EXIT
await "systemd" there systemctl is-active multi-user.target
there mount -o remount,noexec /tmp # as on hardened machines

pid_of() { there systemctl show --value -p MainPID "$1"; }
listens() { says "listens on" there journalctl "_PID=$(pid_of "$1")"; }
in_sync() { says '"level" : "PROTECTED"' there holdfast status --json; }
restores() { there holdfast restore db1:/data --target "$1" && there diff -r /data "$1"; }
# Runs a command, and then the line that it prints to be pasted.
paste_line() {
    there holdfast "$@" | grep -E "curl |\| holdfast join" >"$work/root/root/line"
    there sh -e /root/line
}
