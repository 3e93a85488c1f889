# Fetches Holdfast's agent, and lets it join with the token on standard input.
set -euf
umask 022
rm -f "$0"
fail() { echo "$* The token is not used." >&2; exit 1; }
home=${HOLDFAST_AGENT_HOME:-/opt/holdfast-agent}
[ "$(id -u)" = 0 ] || [ -n "${HOLDFAST_AGENT_HOME:-}" ] ||
    fail "Paste the line as root (sudo -i), or export HOLDFAST_AGENT_HOME, a new folder for the program."
if [ -x "$home/bin/holdfast-agent" ]; then
    echo "Using the agent that is installed in $home." >&2
else
    [ "$(uname -sm)" = "Linux x86_64" ] || fail "The server has an agent for Linux x86_64, and this is $(uname -sm)."
    mkdir -p "$(dirname "$home")"
    new=$(mktemp -d "$home.XXXXXX")
    trap 'rm -rf "$new"' EXIT
    good=
    for url in {{urls}}; do
        echo "Fetching the agent from ${url%%/join/*}" >&2
        curl -fgk# --noproxy '*' --connect-timeout 5 --retry 3 --max-filesize {{bytes}} -o "$new/packed" "$url" || continue
        echo "{{sha256}}  $new/packed" | sha256sum -c >/dev/null 2>&1 && good=1 && break
        echo "That is not the agent of the operator's installation: another version, or changed on its way." >&2
    done
    [ -n "$good" ] || fail "No node gave the right agent. Try again, or install the package holdfast-agent first."
    tar -xzof "$new/packed" -C "$new"
    mv -T "$new/holdfast-agent" "$home"
    rm -rf "$new"
fi
if [ -d /run/systemd/system ] && [ "$home" = /opt/holdfast-agent ] && ! systemctl cat holdfast-agent@.service >/dev/null 2>&1; then
    cp "$home/share/systemd/holdfast-agent@.service" /etc/systemd/system/
    systemctl daemon-reload
fi
exec "$home/bin/holdfast-agent" join
