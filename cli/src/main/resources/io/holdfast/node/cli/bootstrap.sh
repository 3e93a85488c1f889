#!/bin/sh
# Holdfast's agent with its runtime, for {{invitation}}. Run it there, as root; then delete it.
# It is a secret: its token works once, until {{until}}. The archive follows this script.
set -euf
if [ $# != 0 ]; then
    sed -n '2,3s/^# //p;3q' "$0"
    case $1 in -h | --help) exit 0 ;; *) exit 2 ;; esac
fi
obtain() {
    tail -c {{bytes}} "$0" >"$1"
    echo "{{sha256}}  $1" | sha256sum -c >/dev/null 2>&1 || fail "$0 was changed or truncated in transit; copy it again."
}
exec <<'END'
{{token}}
END
