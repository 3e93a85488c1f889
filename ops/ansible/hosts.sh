# shellcheck shell=bash disable=SC2154 # $bare, $work and $hosts are the caller's
# Boots $hosts as overlays of $bare, each with its own systemd and sshd, on a bridge. The caller has its own network and mounts.
# User "admin" logs in with $work/key, and may use sudo. When the caller exits, the hosts are stopped and $work removed.
declare -A nspawns
groups=()
below() { groups+=("$1$(sed -n "s/^[0-9]*:$2://p" /proc/self/cgroup)/${work##*/}"); }
for tree in $(findmnt -rno TARGET -t cgroup2); do below "$tree" ''; done
for tree in $(findmnt -rno TARGET -t cgroup -O name=systemd); do below "$tree" name=systemd; done
mkdir "${groups[@]}"

end() {
    set +e
    # shellcheck disable=SC2046 # several ids
    kill $(jobs -p)
    wait
    find "${groups[@]}" -depth -type d -delete
    umount -q "$work"/hosts/*/root
    [[ -n ${KEEP_LOGS:-} ]] && cp -r "$work/logs" "$KEEP_LOGS"
    rm -rf --one-file-system "$work"
}
trap end EXIT

init_of() { pgrep -P "${nspawns[$1]}" -x systemd; }

# on HOST COMMAND...
on() { nsenter --target "$(init_of "$1")" --all env -i HOME=/root PATH=/usr/sbin:/usr/bin "${@:2}" </dev/null; }

# boot HOST
boot() {
    local dir=$work/hosts/$1 group
    mkdir -p "$dir"/{root,changes,scratch}
    mount -t overlay overlay -o "lowerdir=$work/common:$work/bare,upperdir=$dir/changes,workdir=$dir/scratch" "$dir/root"
    echo "$1" >"$dir/root/etc/hostname"
    (
        for group in "${groups[@]}"; do mkdir -p "$group/$1" && echo $BASHPID >"$group/$1/cgroup.procs"; done
        exec systemd-nspawn --quiet --boot --register=no --keep-unit --link-journal=no --console=passive --resolv-conf=off \
            --network-bridge=lan --machine "$1" --directory "$dir/root"
    ) >"$dir/console" 2>&1 &
    nspawns[$1]=$!
}

ip link set lo up
ip link add lan type bridge
ip address add 10.75.0.1/24 dev lan
ip link set lan up
ln -s "$bare" "$work/bare" # its name has commas, which the options of an overlay cannot have
ssh-keygen -q -t ed25519 -N '' -f "$work/key"

# What all hosts have on top of $bare.
common=$work/common
mkdir -p "$common"/{etc/{ssh/sshd_config.d,sudoers.d,apt},home/admin}
printf '%s\n' '127.0.0.1 localhost' '10.75.0.1 control' >"$common/etc/hosts"
for i in "${!hosts[@]}"; do echo "10.75.0.$((i + 10)) ${hosts[i]}"; done >>"$common/etc/hosts"
mount --bind "$common/etc/hosts" /etc/hosts
cat "$bare/etc/passwd" - >"$common/etc/passwd" <<<'admin:*:1000:100::/home/admin:/bin/sh'
chown 1000 "$common/home/admin"
install -m644 "$work/key.pub" "$common/etc/ssh/authorized_keys"
echo 'AuthorizedKeysFile /etc/ssh/authorized_keys' >"$common/etc/ssh/sshd_config.d/keys.conf"
echo 'admin ALL=(ALL) NOPASSWD: ALL' >"$common/etc/sudoers.d/admin"
: >"$common/etc/apt/sources.list"
: >"$common/etc/machine-id"
echo "* $(cat "$bare/etc/ssh/ssh_host_ed25519_key.pub")" >"$work/known_hosts"

for host in "${hosts[@]}"; do boot "$host"; done
for i in "${!hosts[@]}"; do
    await "${hosts[i]}" on "${hosts[i]}" systemctl is-active multi-user.target
    nsenter --target "$(init_of "${hosts[i]}")" --net sh -c "ip address add 10.75.0.$((i + 10))/24 dev host0 && ip link set host0 up"
done
