#!/usr/bin/python
"""Compares the hosts' agents with the cluster's clients. Changes nothing."""

import collections
import re
from typing import Any, List, Optional

from ..module_utils.cli import (
    CONTEXT,
    Failed,
    Json,
    address_key,
    ask,
    new_module,
)

DOCUMENTATION = """
module: agent_plan
short_description: Find the hosts whose Holdfast agent must join
description: Internal to the roles of this collection.
"""

PROBED_SETTINGS = ("address", "drAddress", "roaming")


def numbers(version: str) -> List[int]:
    """Returns a release's numbers; 0.4 and 0.4.0 are the same."""
    return [int(n) for n in (re.findall(r"\d+", version) + ["0"] * 3)[:3]]


def oldest_node(module: Any) -> str:
    nodes = ask(module, ["node", "list"])
    versions: List[str] = [n["version"] for n in nodes if n.get("version")]
    return min(versions, key=numbers, default="")


def recorded_key(client: Json, site: str) -> str:
    """The field has the time of the enrolment, and the key."""
    return str(client["optional"].get("agentKey." + site, "")).split(" ")[-1]


def plan_agent(
    host: Json, client: Optional[Json], entry: Json, options: Json
) -> Json:
    """Returns what to do on a host, or raises Failed.

    The inventory's entry, if there is one, will replace the client's settings.
    """
    name, site = host["client"], host["site"]
    is_planned = bool({name, "*"} & set(options["planned"]))
    settings = entry or (client["info"] if client else {})
    if not settings and not is_planned:
        raise Failed(
            f"There is no client {name}. Set holdfast_client for its host, "
            "or add it to the file of holdfast.backup.apply."
        )
    if not settings.get(address_key(site)) and not is_planned:
        raise Failed(f"Client {name} has no stand-in. Give it a drAddress.")
    if client is None:
        return {"joins": True}
    if client["revoked"]:
        raise Failed(
            f"Client {name} is revoked. If its machines are safe again, "
            f"enrol them yourself: holdfast client enrol {name}"
        )
    plan = {"settings": {k: client["info"].get(k) for k in PROBED_SETTINGS}}
    key = recorded_key(client, site)
    for instance, own_key in host["public_keys"].items():
        if key and own_key == key:
            return {**plan, "instance": instance}
    if key and not host["reenrol"]:
        raise Failed(
            f"Another agent has joined as {name} at site {site}. If this "
            "host replaces it, repeat with: -e holdfast_reenrol=true"
        )
    # Agents share the client's secret, which only the passphrase opens.
    has_agent = any(recorded_key(client, at) for at in ("local", "dr"))
    if has_agent and not options["has_passphrase"]:
        raise Failed(
            f"Client {name} has had an agent, whose backups a new one can "
            "read. Set holdfast_passphrase."
        )
    return {**plan, "joins": True, "only_site": site if has_agent else ""}


def main() -> None:
    with new_module(
        hosts={"type": "list", "elements": "dict", "required": True},
        planned={"type": "list", "elements": "str", "default": []},
        has_passphrase={"type": "bool", "default": False, "no_log": False},
        context=CONTEXT,
    ) as module:
        hosts = module.params["hosts"]
        clients, oldest = {}, ""
        try:
            clients = {c["name"]: c for c in ask(module, ["client", "list"])}
            if any(host["installs"] for host in hosts):
                oldest = oldest_node(module)
        except Failed:
            if "*" not in module.params["planned"]:
                raise
        claims = collections.Counter((h["client"], h["site"]) for h in hosts)
        agents = {}
        entries: Json = {}
        # A stand-in's plan depends on whether its client's entry is accepted.
        for host in sorted(hosts, key=lambda h: bool(h["site"] == "dr")):
            name, site = host["client"], host["site"]
            agent = {
                "host": host["host"],
                "client": name,
                "site": site,
                "invitation": f"client/{name}/{site}",
                "joins": False,
                "only_site": "",
                "settings": {},
                "problem": "",
            }
            try:
                if claims[name, site] > 1:
                    raise Failed(f"Several hosts are {name} at site {site}.")
                if oldest and numbers(host["installs"]) > numbers(oldest):
                    raise Failed(
                        f"A node still runs {oldest}. Upgrade the nodes "
                        "first, or set holdfast_version."
                    )
                entry = host["entry"] or entries.get(name, {})
                agent.update(
                    plan_agent(host, clients.get(name), entry, module.params)
                )
                entries[name] = entry
            except Failed as problem:
                agent["problem"] = str(problem)
            agents[host["host"]] = agent
        module.exit_json(changed=False, agents=agents)


if __name__ == "__main__":
    main()
