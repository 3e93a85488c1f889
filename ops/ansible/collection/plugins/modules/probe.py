#!/usr/bin/python
"""Connects to many agents at once."""

import socket
import time
from concurrent.futures import ThreadPoolExecutor

from ..module_utils.cli import new_module

DOCUMENTATION = """
module: probe
short_description: Report the addresses that accept no TCP connection
description: Internal to the roles of this collection.
"""

CONNECT_SECONDS = 5
# An agent that was just restarted needs some time to listen.
PATIENCE_SECONDS = 30
MAX_THREADS = 64


def connect(address: str, deadline: float) -> str:
    """Returns the error; empty after a connection."""
    host, _, port = address.rpartition(":")
    target = (host.strip("[]"), int(port))
    while True:
        try:
            socket.create_connection(target, CONNECT_SECONDS).close()
            return ""
        except OSError as error:
            if time.monotonic() > deadline:
                return str(error)
        time.sleep(1)


def main() -> None:
    with new_module(
        addresses={"type": "list", "elements": "str", "required": True},
    ) as module:
        addresses = module.params["addresses"]
        deadline = time.monotonic() + PATIENCE_SECONDS
        with ThreadPoolExecutor(MAX_THREADS) as pool:
            errors = list(pool.map(lambda a: connect(a, deadline), addresses))
        module.exit_json(
            changed=False,
            errors={a: error for a, error in zip(addresses, errors) if error},
        )


if __name__ == "__main__":
    main()
