#!/usr/bin/python
"""Connects to many agents at once."""

import socket
import time
from concurrent.futures import ThreadPoolExecutor

from ..module_utils.cli import Json, address_key, new_module

DOCUMENTATION = """
module: probe
short_description: Report the hosts whose agent accepts no TCP connection
description: Internal to the roles of this collection.
"""

CONNECT_SECONDS = 5
# An agent that was just restarted needs some time to listen.
PATIENCE_SECONDS = 30
MAX_THREADS = 64


def connect(agent: Json, updates: Json, deadline: float) -> str:
    """Returns the address and the error; empty after a connection."""
    settings = {**agent["settings"], **updates.get(agent["client"], {})}
    if agent["site"] == "local" and settings.get("roaming") == "true":
        return ""
    address = settings[address_key(agent["site"])]
    host, _, port = address.rpartition(":")
    target = (host.strip("[]"), int(port))
    while True:
        try:
            socket.create_connection(target, CONNECT_SECONDS).close()
            return ""
        except OSError as error:
            if time.monotonic() > deadline:
                return f"{address} ({error})"
        time.sleep(1)


def main() -> None:
    with new_module(
        agents={"type": "list", "elements": "dict", "required": True},
        updates={"type": "dict", "required": True},
    ) as module:
        agents, updates = module.params["agents"], module.params["updates"]
        end = time.monotonic() + PATIENCE_SECONDS
        with ThreadPoolExecutor(MAX_THREADS) as pool:
            errors = list(pool.map(lambda a: connect(a, updates, end), agents))
        module.exit_json(
            changed=False,
            errors={a["host"]: why for a, why in zip(agents, errors) if why},
        )


if __name__ == "__main__":
    main()
