#!/usr/bin/python
"""Invites the DR node or an operator. Its task needs no_log."""

from typing import Any, List

from ..module_utils.cli import PASSPHRASE, Failed, ask, new_module

DOCUMENTATION = """
module: invite_member
short_description: Return a token for Holdfast's DR node, or for an operator
description: Internal to the roles of this collection.
"""


def is_invited(module: Any, invitation: str) -> bool:
    return any(
        listed["invitation"] == invitation
        for listed in ask(module, ["invitation", "list"])
    )


def dr_command(module: Any, host: str) -> List[str]:
    nodes = [n for n in ask(module, ["node", "list"]) if n["site"] == "dr"]
    if not nodes:
        return ["site", "add", "dr", f"--host={host}"]
    known = nodes[0]["address"].rpartition(":")[0].strip("[]")
    if known.lower() != host.strip("[]").lower():
        raise Failed(
            f"The cluster has its DR site at {known}, not at {host}. "
            "Correct the inventory, or see docs/sites.md."
        )
    # A node that has run may have promised an epoch; a person must readmit it.
    if not is_invited(module, "node/d1"):
        raise Failed(
            f"Node d1 has joined before, and {host} lacks its folder. "
            "Follow docs/runbooks/lost-node.md."
        )
    return ["node", "enrol", "d1"]


def main() -> None:
    with new_module(
        kind={"type": "str", "required": True, "choices": ["dr", "operator"]},
        name={"type": "str", "required": True},
        after_changes={"type": "bool", "default": False},
        passphrase=PASSPHRASE,
    ) as module:
        name = module.params["name"]
        if module.check_mode and module.params["after_changes"]:
            module.exit_json(changed=True, token="")
        if module.params["kind"] == "dr":
            command = dr_command(module, name)
        else:
            command = ["operator", "add", name]
        if module.check_mode:
            module.exit_json(changed=True, token="")
        result = ask(
            module,
            command + ["--valid=1h"],
            passphrase=module.params["passphrase"],
        )["result"]
        invited = result["join"][0] if "join" in result else result
        module.exit_json(changed=True, token=invited["token"])


if __name__ == "__main__":
    main()
