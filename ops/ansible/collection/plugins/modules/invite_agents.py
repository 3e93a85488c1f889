#!/usr/bin/python
"""Invites agents, with at most three commands. Its task needs no_log."""

from typing import Dict

from ..module_utils.cli import CONTEXT, PASSPHRASE, ask, new_module

DOCUMENTATION = """
module: invite_agents
short_description: Return tokens for agents that agent_plan has found
description: Internal to the roles of this collection.
"""


def main() -> None:
    with new_module(
        agents={"type": "list", "elements": "dict", "required": True},
        passphrase=PASSPHRASE,
        context=CONTEXT,
    ) as module:
        agents = module.params["agents"]
        tokens: Dict[str, str] = {}
        for site in [] if module.check_mode else ["", "local", "dr"]:
            names = [a["client"] for a in agents if a["only_site"] == site]
            if not names:
                continue
            invited = ask(
                module,
                ["client", "enrol", "--from=-"]
                + ([f"--site={site}"] if site else []),
                stdin="\n".join(names),
                passphrase=module.params["passphrase"],
            )
            for one in invited["result"]["join"]:
                tokens[one["invitation"]] = one["token"]
        module.exit_json(changed=bool(agents), tokens=tokens)


if __name__ == "__main__":
    main()
