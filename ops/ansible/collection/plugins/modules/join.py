#!/usr/bin/python
"""Joins a cluster as the agent, node or operator that a token invites."""

from ..module_utils.cli import Failed, ask, new_module

DOCUMENTATION = """
module: join
short_description: Join a Holdfast cluster with a one-time token
description: Internal to the roles of this collection.
"""

UNREACHABLE = 6


def main() -> None:
    with new_module(
        token={"type": "str", "required": True, "no_log": True},
    ) as module:
        token = module.params["token"]
        if not module.check_mode:
            is_agent = token.startswith("holdfast1.agent.")
            joined = ask(
                module,
                ["join"],
                stdin=token,
                codes=(0, UNREACHABLE),
                program="holdfast-agent" if is_agent else "holdfast",
            )
            if "problem" in joined:
                raise Failed("The agent has joined. " + joined["problem"])
        module.exit_json(changed=True)


if __name__ == "__main__":
    main()
