#!/usr/bin/python
"""Applies a configuration file, or the entries of some clients."""

import json
import re
from typing import Any, List

from ..module_utils.cli import (
    CONTEXT,
    PASSPHRASE,
    Failed,
    Json,
    ask,
    new_module,
    run,
)

DOCUMENTATION = """
module: apply
short_description: Run holdfast apply
description: Internal to the roles of this collection.
"""

SIGNS = {"add": "+", "change": "~", "remove": "-"}
LOSSES = ("ending", "stopped", "dropped", "unreachable", "locked")
REFUSED = 3


def describe(change: Json) -> str:
    """Formats a change as the command does."""
    verb, resource = change["verb"].lower(), change["resource"]
    fields = ", ".join(
        field["key"]
        + ("" if verb == "add" else f" {field['before'] or 'none'} ->")
        + f" {field['after'] or 'none'}"
        for field in change["fields"]
    ).replace("\n", " ")
    name = f"{SIGNS[verb]} {resource['type']} {resource['name']}"
    return f"{name}: {fields}" if fields else name


def as_file(clients: Json) -> str:
    """JSON is YAML, but its null would be read as a word."""
    entries = {
        name: {key: value for key, value in entry.items() if value is not None}
        for name, entry in clients.items()
    }
    return json.dumps({"clients": entries}, indent=1, ensure_ascii=False)


def dry_run(module: Any, command: List[str], content: str) -> Json:
    """Returns the plan, or raises Failed if the real run would fail."""
    command = command + ["--dry-run"]
    codes = (0, REFUSED)
    plan: Json = ask(module, command, stdin=content, codes=codes)
    if "forecast" not in plan:
        raise Failed(plan["message"])
    if plan["forecast"]["refused"]:
        raise Failed(run(module, command, stdin=content, codes=codes))
    loses = any(plan["forecast"][kind] for kind in LOSSES)
    if loses and not module.params["accept_loss"]:
        entry = "the host's holdfast_client"
        place = entry if module.params["clients"] else "the file"
        raise Failed(
            run(module, command, stdin=content)
            + "Lines marked ! show what would be lost. "
            + f"To keep a setting that was made by hand, add it to {place}. "
            + "To accept the loss, repeat with: -e holdfast_accept_loss=true"
        )
    return plan


def apply(module: Any, content: str) -> Json:
    command = ["apply", "--file=-"]
    command += ["--prune"] if module.params["prune"] else []
    plan = dry_run(module, command, content)
    changes = plan["changes"]
    if changes and not module.check_mode:
        # The tokens are dropped. The agent role asks for new ones.
        command += ["--invite", "--reason=Ansible"]
        command += ["--yes"] if module.params["accept_loss"] else []
        passphrase = module.params["passphrase"]
        ask(module, command, stdin=content, passphrase=passphrase)
    for warning in plan["forecast"]["weaker"]:
        module.warn(warning)
    lines = [describe(change) for change in changes]
    updates = {
        change["resource"]["name"]: {
            field["key"]: field["after"] for field in change["fields"]
        }
        for change in changes
        if change["resource"]["type"] == "client"
    }
    return {
        "changed": bool(changes),
        "changes": lines,
        "diff": {"prepared": "\n".join(lines)},
        "clients": list(updates),
        "updates": updates,
    }


def main() -> None:
    with new_module(
        source={"type": "str", "required": True},
        content={"type": "str"},
        clients={"type": "dict"},
        prune={"type": "bool", "default": False},
        accept_loss={"type": "bool", "default": False},
        after_changes={"type": "bool", "default": False},
        passphrase=PASSPHRASE,
        context=CONTEXT,
    ) as module:
        source, clients = module.params["source"], module.params["clients"]
        if clients == {}:
            module.exit_json(changed=False)
        content = as_file(clients) if clients else module.params["content"]
        try:
            module.exit_json(**apply(module, content))
        except Failed as failure:
            # The lines of a generated file mean nothing to the user.
            place = r"standard input(:\d+)?" if clients else "standard input"
            message = re.sub(place, lambda _: str(source), str(failure))
            if not module.params["after_changes"]:
                raise Failed(message)
            module.warn(
                f"Cannot check {source} before the earlier changes are "
                f"made. As things are: {message}"
            )
            module.exit_json(changed=True, clients=["*"])


if __name__ == "__main__":
    main()
