#!/bin/bash
# Runs a throwaway copy of this machine until the standard input ends, as it does when the agent is killed.
# It lies in a folder of its own, beside the files that Isolation.java has written. It prints the id of a process in the copy.
set -euo pipefail
PATH=$PATH:/usr/sbin:/sbin
folder=$(dirname "$0")
cd "$folder"

if [[ $# == 0 ]]; then
    # The mounts exist only in the inner shell's namespace, so this removal cannot reach through them.
    trap 'cd / && rm -rf --one-file-system "$folder"' EXIT
    trap '' PIPE
    for program in systemd-nspawn unshare nsenter setpriv findmnt pgrep ip bridge; do
        command -v $program >/dev/null ||
            { echo "There is no program $program. Install systemd-container, util-linux, procps and iproute2" && exit 1; }
    done
    setpriv --pdeathsig KILL unshare --mount bash "$0" inner
    exit
fi

# overlay POINT NAME: by a descriptor, since an option of mount cannot hold every path.
# With xino, files would get other inode numbers than the index of a warm copy has.
overlay() {
    mkdir -p "$2/upper" "$2/work"
    chown --reference="$1" "$2/upper"
    chmod --reference="$1" "$2/upper"
    mount -t overlay -o "lowerdir=/proc/self/fd/9,upperdir=$2/upper,workdir=$2/work,redirect_dir=on,metacopy=on,xino=off" \
        overlay "root$1" 9<"$1"
}

points=$(findmnt -rn -o TARGET,FSTYPE |
    sed -E '\,^/(proc|sys|dev|run)?[/ ],d; / (autofs|overlay|nsfs|fuse(\..*)?)$/d; s/ .*//' | LC_ALL=C sort -u)
mkdir root
overlay / 0
number=0
while read -r escaped; do
    point=$(printf %b "$escaped")
    # What no overlay can cover, such as the EFI partition, is an empty folder in the copy.
    if [[ -d $point ]]; then overlay "$point" $((++number)) 2>/dev/null || true; fi
done <<<"$points"
# By a new file: a link at that place would lead out of the copy.
cat /etc/hosts hosts >all-hosts 2>/dev/null || true
install -m 644 all-hosts root/etc/hosts

if [[ -d /run/systemd/system ]]; then
    # A recovery does not boot the machine, so the copy must not empty /tmp either.
    printf '[Service]\nExecStart=\nExecStart=systemd-tmpfiles --create --boot --exclude-prefix=/dev\n' >keep.conf
    first=("--bind-ro=${PWD//:/\\:}/keep.conf:/run/systemd/system/systemd-tmpfiles-setup.service.d/keep.conf")
    first+=(--boot -- systemd.unit=basic.target)
    for unit in timers.target networking.service {systemd-networkd,NetworkManager}{,-wait-online}.service; do
        first+=("systemd.mask=$unit")
    done
    # Guests and containers have disks and networks that the copy lacks.
    mapfile -t services < <(systemctl list-units --type=service --state=running --plain --no-legend | cut -d' ' -f1 |
        grep -vE '^(holdfast|systemd-|user@|.*getty|libvirt|virt|qemu|docker|containerd|podman|kubelet|NetworkManager)')
else
    first=(--as-pid2 -- sh -c ': >/run/started; exec sleep infinity')
fi
mkdir -p /run/systemd/nspawn
mount -t tmpfs tmpfs /run/systemd/nspawn
SYSTEMD_NSPAWN_LOCK=0 SYSTEMD_NSPAWN_TMPFS_TMP=0 setpriv --pdeathsig KILL \
    systemd-nspawn --quiet --directory=root --machine="holdfast-$(basename "$folder")" --hostname="$(uname -n)" \
    --private-network --register=no --keep-unit --console=passive \
    --resolv-conf=off --timezone=off --link-journal=no "${first[@]}" </dev/null &
nspawn=$!

init=
until [[ $init ]]; do
    sleep 0.02
    kill -0 $nspawn 2>/dev/null || exit 1
    for child in $(pgrep --parent $nspawn); do
        if [[ ! /proc/$child/ns/pid -ef /proc/$$/ns/pid && ! /proc/$child/root -ef / ]] &&
            [[ -e /proc/$child/root/run/started || -S /proc/$child/root/run/systemd/private ]]; then init=$child; fi
    done
done
trap 'kill -KILL "$init" 2>/dev/null; wait' EXIT
namespaces=(--mount --pid --net --ipc --root --wd)

# The link is made from here, so that its socket stays on the machine's network.
sed "s/@INIT@/$init/" link | ip -batch -
nsenter --target "$init" --net ip -batch addresses
nsenter --target "$init" --net bridge -batch peers

if [[ -d /run/systemd/system ]]; then
    nsenter --target "$init" "${namespaces[@]}" timeout 60 systemctl start basic.target "${services[@]}" </dev/null &>/dev/null || true
else
    # Without systemd nothing makes the folders in which servers put their sockets.
    (cd /run && find . -mindepth 1 -maxdepth 2 \( -name systemd -o -name host \) -prune -o -type d -print0 |
        tar -c --null --no-recursion -T -) | tar -x -C "/proc/$init/root/run" || true
fi
cp marker "/proc/$init/root/run/holdfast-isolation"

# The agent may enter the namespaces only of a process that has no more capabilities than its own unit allows.
nsenter --target "$init" "${namespaces[@]}" setpriv --bounding-set=-all --inh-caps=-all sleep infinity </dev/null &>/dev/null &
until pgrep --parent $! --exact sleep; do
    kill -0 $!
    sleep 0.01
done
exec >/dev/null 2>&1
cat
