#!/usr/bin/python
"""Creates a cluster with one site."""

from ..module_utils.cli import PASSPHRASE, new_module, run

DOCUMENTATION = """
module: init
short_description: Create a Holdfast cluster in /srv/holdfast
description: Internal to the roles of this collection.
"""


def main() -> None:
    with new_module(
        name={"type": "str", "required": True},
        host={"type": "str", "required": True},
        passphrase=PASSPHRASE,
    ) as module:
        name, host = module.params["name"], module.params["host"]
        if not module.check_mode:
            # The output is dropped: its link to the console is a secret.
            run(
                module,
                ["init", "/srv/holdfast", f"--name={name}", f"--local={host}"],
                passphrase=module.params["passphrase"],
            )
        module.exit_json(changed=True)


if __name__ == "__main__":
    main()
