"""Checks a sample that `methods_freeze` wrote."""
import json
from concurrent.futures import ThreadPoolExecutor

import listing
import servers
import sources
from cluster import EXPECTED, NODES, Cluster, require, require_equal
from sandbox import ROOT


def restore(cluster: Cluster, kind: str, selection: str,
            name: str) -> list[str]:
    """Restores to a new target of that name, and describes it."""
    command = f"restore {selection} --to alpha --target"
    if kind == "guest":
        cluster.run(command, f"libvirt://{name}")
        return servers.describe_guest(name)
    if kind == "drive":
        cluster.run(command, f"rclone://drive:{name}")
        return listing.of_contents(servers.DRIVE / name)
    if kind == "postgres":
        data = servers.POSTGRES / name
        cluster.run(command, f"pgbase://{data}")
        servers.start_postgres(data)
        rows = servers.rows(data)
        servers.stop_postgres(data)
        return rows
    cluster.run(command, str(ROOT / name))
    return listing.of_tree(ROOT / name)


def check(cluster: Cluster) -> None:
    pieces = (EXPECTED / "pieces").read_text().split()
    restores = [json.loads(line) for line
                in (EXPECTED / "restores.jsonl").read_text().splitlines()]
    kinds = {kind for kind, _, _ in restores}
    require(kinds == {"files", "guest", "drive", "postgres"},
            f"the sample has only {sorted(kinds)}")
    cluster.start_nodes("l1", "d1")
    cluster.start_agents("alpha-local")
    servers.start(cluster)
    cluster.await_sync()
    cluster.await_agents("alpha-local")
    cluster.await_protected(pieces)

    # The frozen release's rclone package makes it, with the rotated keys.
    shared = servers.DRIVE / "Shared"
    sources.put(shared / "new", sources.noise("new", 3000))
    pieces.append(cluster.back_up("alpha"))
    restores.append(["drive", pieces[-1], listing.of_contents(shared)])
    cluster.say("all backups are listed, and a new one is at both sites")
    cluster.stop("d1")

    def compare(number: int) -> None:
        kind, selection, lines = restores[number]
        require_equal(f"{kind} {selection}", lines,
                      restore(cluster, kind, selection, f"copy{number}"))

    with ThreadPoolExecutor(2) as threads:
        list(threads.map(compare, range(len(restores))))
    cluster.say(f"{len(restores)} restores, all equal")
    cluster.verify_mbr(NODES / "d1/data/store", len(pieces))
