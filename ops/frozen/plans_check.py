"""Checks a sample that `plans_freeze` wrote."""
import json
import os

import listing
import shop
import sources
from cluster import EXPECTED, Api, Cluster, includes, require, require_equal
from sandbox import ROOT


def check_answers(cluster: Cluster) -> None:
    """Runs, labels, the messages of jobs and the guests are as they were."""
    answers = json.loads((EXPECTED / "answers.json").read_text())
    cluster.await_protected([piece["piece"] for piece in answers["/pieces"]])
    # A job's progress and log are only in the memory of its leader.
    answers["/jobs"] = [{key: job[key] for key in ("id", "state", "message")}
                        for job in answers["/jobs"]]
    for path, frozen in answers.items():
        now = Api("l1").json(path)
        for item in frozen:
            require(any(includes(other, item) for other in now),
                    f"{path} no longer has {item}, but: {now}")
    cluster.say("runs, backups, labels, jobs and guests are as they were")


def restore_all(cluster: Cluster) -> None:
    rows = (EXPECTED / "restores.jsonl").read_text().splitlines()
    for piece, lines in map(json.loads, rows):
        target = ROOT / piece
        cluster.run(f"restore {piece}:{shop.FILES} --target {target}")
        require_equal(f"backup {piece}", lines, listing.of_tree(target))
    cluster.say(f"{len(rows)} backups restored, all equal")


def require_equal_machines() -> None:
    copy = shop.STAND_IN / shop.FILES.name
    require_equal("the stand-in", listing.of_tree(shop.FILES),
                  listing.of_tree(copy))
    require((shop.STAND_IN / shop.IMAGE.name).read_bytes()
            == shop.IMAGE.read_bytes(), "the stand-in's disk image differs")


def follow(cluster: Cluster) -> None:
    """The frozen warm copies get only what a new backup has changed."""
    unchanged = shop.STAND_IN / shop.FILES.name / "at DR"
    before = os.stat(unchanged)
    sources.put(shop.FILES / "early", sources.noise("changed", 3000))
    (shop.FILES / "wrong").unlink()
    with open(shop.IMAGE, "r+b") as image:
        image.write(sources.noise("changed", 4096))
    cluster.back_up("shop")
    shop.await_warm(cluster)
    require_equal_machines()
    require(os.stat(unchanged).st_ctime_ns == before.st_ctime_ns,
            "an unchanged file of the warm copy was written again")
    cluster.say("the warm copies have followed a new backup")


def check(cluster: Cluster) -> None:
    shop.mount_disks()
    cluster.start_nodes("l1", "d1")
    cluster.start_agents("shop-local")
    shop.start_stand_in(cluster)
    cluster.await_sync()
    cluster.await_agents("shop-local", "shop-dr")
    check_answers(cluster)
    restore_all(cluster)

    shop.IS_UP.touch()
    cluster.run("plan retry shop")
    cluster.await_idle()
    cluster.say("the stopped run has gone on")
    follow(cluster)

    cluster.stop("l1", "shop-local")
    cluster.wait("the failover", lambda: cluster.run("failover --yes"))
    cluster.run("plan run shop --yes")
    require_equal_machines()
    cluster.say("the plan has recovered the client from its warm copies")
