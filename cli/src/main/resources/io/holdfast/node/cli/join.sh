# Fetches Holdfast's agent from a node.
set -euf
rm -f "$0"
obtain() {
    for url in {{urls}}; do
        echo "Fetching the agent from ${url%%/join/*}" >&2
        curl -fgk# --noproxy '*' --connect-timeout 5 --retry 3 --max-filesize {{bytes}} -o "$1" "$url" || continue
        echo "{{sha256}}  $1" | sha256sum -c >/dev/null 2>&1 && return
        echo "That is not the agent of the operator's installation: another version, or changed in transit." >&2
    done
    fail "No node served the right agent. Try again, or install the package holdfast-agent first."
}
