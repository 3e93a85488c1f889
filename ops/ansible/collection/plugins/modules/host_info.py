#!/usr/bin/python
"""Reports what a host has of Holdfast. Starts no JVM."""

import base64
import glob
import hashlib
import os
import platform
from typing import Any, Dict

from ..module_utils.cli import Failed, new_module

DOCUMENTATION = """
module: host_info
short_description: Report Holdfast's packages, agents and nodes on a host
description: Internal to the roles of this collection.
"""

FORMATS = {"debian": "deb", "ubuntu": "deb", "rhel": "rpm", "fedora": "rpm"}

# How the DER encoding of each P-256 public key begins, and its length.
KEY_PREFIX = bytes.fromhex("3059301306072a8648ce3d020106082a8648ce3d030107")
KEY_BYTES = 91


def read(path: str) -> str:
    with open(path, encoding="utf-8") as file:
        return file.read()


def package_format() -> str:
    if platform.machine() != "x86_64":
        raise Failed(f"Holdfast needs x86_64, not {platform.machine()}.")
    for line in read("/etc/os-release").splitlines():
        key, _, value = line.partition("=")
        if key in ("ID", "ID_LIKE"):
            for name in value.strip("\"'").split():
                if name in FORMATS:
                    return FORMATS[name]
    raise Failed(
        "This system is of neither Debian's nor Red Hat's family. "
        "Enrol it with a join command; see docs/clients.md."
    )


def version(module: Any, kind: str, package: str) -> str:
    """Returns the installed version; empty for none, or a broken one."""
    if kind == "deb":
        query = ["dpkg-query", "-Wf", "${db:Status-Status} ${Version}\n"]
    else:
        query = ["rpm", "-q", "--qf", "installed %{VERSION}\n"]
    _, out, _ = module.run_command(
        query + [package], expand_user_and_vars=False
    )
    words = str(out).split()
    return words[-1] if words[:1] == ["installed"] else ""


def folders(pattern: str) -> Dict[str, str]:
    """Returns the folders of the files that match, by their names."""
    found = [os.path.dirname(file) for file in glob.glob(pattern)]
    return {os.path.basename(folder): folder for folder in found}


def public_key(agent: str) -> str:
    """Returns the key as the cluster records it; empty if it is damaged."""
    try:
        pem = read(agent + "/identity/cert.pem")
        der = base64.b64decode(pem.split("-----")[2])
        key = der[der.index(KEY_PREFIX):][:KEY_BYTES]
    except (FileNotFoundError, IndexError, ValueError):
        return ""
    return base64.b64encode(key).decode()


def cluster_digest(node: str) -> str:
    root = read(node + "/identity/ca.pem")
    return hashlib.sha256(root.encode()).hexdigest()


def main() -> None:
    with new_module() as module:
        kind = package_format()
        agents = folders("/var/lib/holdfast-agent/*/agent.json")
        nodes = folders("/srv/holdfast/nodes/*/node.yml")
        context = os.path.expanduser("~/.config/holdfast/context.json")
        module.exit_json(
            changed=False,
            format=kind,
            versions={
                package: version(module, kind, package)
                for package in ("holdfast-agent", "holdfast-server")
            },
            agents={name: public_key(at) for name, at in agents.items()},
            nodes={name: cluster_digest(at) for name, at in nodes.items()},
            has_operator=os.path.exists(context),
        )


if __name__ == "__main__":
    main()
