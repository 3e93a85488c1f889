"""Runs Holdfast's commands for the modules. Python 3.6 must read this."""

import contextlib
import json
import os
import re
import tempfile
from typing import Any, Dict, Iterator, List, Sequence

from ansible.module_utils.basic import AnsibleModule  # type: ignore

Json = Dict[str, Any]

PASSPHRASE = {"type": "str", "default": "", "no_log": True}
CONTEXT = {"type": "str", "default": ""}
TOKEN_PATTERN = re.compile(r"holdfast1\.\w+\.\S+")


class Failed(Exception):
    """A failure with a message for the user, which has no secret."""


def address_key(site: str) -> str:
    """Returns the client's setting that has the address of a site's agent."""
    return "drAddress" if site == "dr" else "address"


def hide_tokens(text: str) -> str:
    return TOKEN_PATTERN.sub("(token)", text).strip()


@contextlib.contextmanager
def new_module(**arguments: Any) -> Iterator[Any]:
    """Yields the AnsibleModule, and reports Failed as its failure."""
    module = AnsibleModule(argument_spec=arguments, supports_check_mode=True)
    try:
        yield module
    except Failed as failure:
        module.fail_json(msg=str(failure))


@contextlib.contextmanager
def passphrase_option(passphrase: str) -> Iterator[List[str]]:
    """Yields --passphrase-file for a file in memory that has no name."""
    if not passphrase:
        yield []
        return
    with tempfile.TemporaryFile(dir="/dev/shm") as file:
        file.write(passphrase.encode() + b"\n")
        file.flush()
        yield [f"--passphrase-file=/proc/{os.getpid()}/fd/{file.fileno()}"]


def run(
    module: Any,
    words: Sequence[str],
    stdin: str = "",
    passphrase: str = "",
    codes: Sequence[int] = (0,),
    program: str = "holdfast",
) -> str:
    """Returns a command's output, if it exits with one of the codes."""
    path = module.get_bin_path(program)
    if path is None:
        raise Failed(
            f"{program} is not installed on the host that should run it."
        )
    context = module.params.get("context")
    options = [f"--context={os.path.expanduser(context)}"] if context else []
    with passphrase_option(passphrase) as secret:
        code, out, err = module.run_command(
            [path, *words, *options, *secret],
            data=stdin + "\n",
            binary_data=True,
            expand_user_and_vars=False,
        )
    if code not in codes:
        raise Failed(
            hide_tokens(err or out) or f"{program} has exited with {code}."
        )
    return str(out)


def ask(module: Any, words: Sequence[str], **options: Any) -> Any:
    """Returns a command's JSON output. The options are those of run."""
    return json.loads(run(module, [*words, "--json"], **options))
