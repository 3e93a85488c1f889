# Unpacks the archive that 'obtain' writes, and lets its agent join with the token on standard input.
umask 022
fail() { echo "$* The token is not used." >&2; exit 1; }
home=${HOLDFAST_AGENT_HOME:-/opt/holdfast-agent}
[ "$(id -u)" = 0 ] || [ -n "${HOLDFAST_AGENT_HOME:-}" ] ||
    fail "Do this as root (sudo -i), or export HOLDFAST_AGENT_HOME, a new folder for the program."
if [ -x "$home/bin/holdfast-agent" ]; then
    echo "Using the agent that is installed in $home." >&2
else
    [ "$(uname -sm)" = "Linux x86_64" ] || fail "The agent is for Linux x86_64, and this is $(uname -sm)."
    mkdir -p "$(dirname "$home")"
    new=$(mktemp -d "$home.XXXXXX")
    trap 'rm -rf "$new"' EXIT
    obtain "$new/packed"
    tar -xzof "$new/packed" -C "$new"
    mv -T "$new/holdfast-agent" "$home"
    rm -rf "$new"
fi
if [ -d /run/systemd/system ] && [ "$home" = /opt/holdfast-agent ] && ! systemctl cat holdfast-agent@.service >/dev/null 2>&1; then
    cp "$home/share/systemd/holdfast-agent@.service" /etc/systemd/system/
    systemctl daemon-reload
fi
exec "$home/bin/holdfast-agent" join
