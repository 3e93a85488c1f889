# shellcheck shell=bash
# What the scripts beside this share that try packages and images. They run as root, and take away what they have started.
# HOLDFAST_PACKAGES names a folder that ops/package has made; without it, they call that where the sources are newer.
set -euo pipefail
PATH=$PATH:/usr/sbin:/sbin
root=$(readlink -f "$(dirname "${BASH_SOURCE[0]}")/../..")
packages=${HOLDFAST_PACKAGES:-$root/target/package}
bare=$root/target/bare-debian

say() { printf '== [%3d s] %s\n' $SECONDS "$*"; }
die() { echo "FAILED: $*" >&2 && exit 1; }

# needs PROGRAM PACKAGE
needs() { command -v "$1" >/dev/null || die "$1 is missing; it is in package $2."; }

# await WHAT COMMAND...
await() {
    local end=$((SECONDS + 180)) said
    until said=$("${@:2}" 2>&1); do
        ((SECONDS < end)) || die "waited three minutes for $1; last: $said"
        sleep 3
    done
}

# says TEXT COMMAND...: whether it prints that, whatever its exit code
says() {
    local said
    said=$("${@:2}" 2>&1) || true
    [[ $said == *"$1"* ]] || { echo "expected '$1' of '${*:2}', and got: $said" >&2 && return 1; }
}

# locked NAME COMMAND...: of two checks that need the same thing, one makes it and the other waits.
locked() {
    mkdir -p "$root/target"
    (flock 8 && "${@:2}" 8>&-) 8>"$root/target/$1.lock"
}

# Sets $version.
make_packages() {
    [[ -n ${HOLDFAST_PACKAGES:-} ]] || locked package package_if_stale
    version=$("$packages/holdfast/bin/holdfast" --version)
    version=${version#holdfast }
}

package_if_stale() {
    "$root/holdfast" --version >/dev/null # builds what is missing
    if [[ ! -f $packages/SHA256SUMS || ! -f $packages/holdfast/lib/server.aot ||
        -n $(find "$root"/{,libs/,server/}*/src/main "$root/ops" -newer "$packages/SHA256SUMS" -print -quit) ]]; then
        "$root/ops/package"
    fi
}

# make_bare_root [PACKAGE,...]: the least of Debian 12 that boots, in $bare: no Java. Made once.
make_bare_root() {
    bare+=${1:+-$1}
    locked "${bare##*/}" bootstrap_if_missing "$@"
}
bootstrap_if_missing() {
    [[ ! -d $bare ]] || return 0
    needs debootstrap debootstrap
    say "debootstrap"
    rm -rf --one-file-system "$bare.new"
    mkdir -p "$bare.new"
    unshare --mount debootstrap --variant=minbase "--include=systemd,curl,sqlite3${1:+,$1}" bookworm "$bare.new" >"$bare.log" 2>&1 ||
        die "debootstrap: $(tail -5 "$bare.log")"
    rm "$bare.new"/var/cache/apt/archives/*.deb
    mv "$bare.new" "$bare"
}
