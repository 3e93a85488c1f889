"""The two machines of the client `shop`, in a sample with a plan.

A warm copy is known by the inodes and change times of its files, which no
archive keeps. So each machine's disk is a file system image in the sample.
"""
from cluster import Api, Cluster
from sandbox import ROOT
from servers import output

DISKS = ROOT / "disks"
# Where both agents see their disk, and where scripts see the original's.
HOME = ROOT / "shop"
STAND_IN = ROOT / "shop-at-dr"
FILES = HOME / "files"
IMAGE = HOME / "ledger.img"
SOURCES = [str(FILES), f"disk://{IMAGE}"]
# The check of plan `shop` passes while this file exists.
IS_UP = ROOT / "is-up"


def mount_disks() -> None:
    for name, folder in (("local", HOME), ("dr", STAND_IN)):
        folder.mkdir(exist_ok=True)
        output("mount", "-o", "loop", DISKS / f"{name}.ext4", folder)


def start_stand_in(cluster: Cluster) -> None:
    cluster.start(
        "shop-dr", "unshare", "--mount", "sh", "-c",
        'mount --bind "$0" "$1" && shift && exec "$@"', STAND_IN, HOME,
        cluster.checkout / "holdfast", "agent",
        "--config", ROOT / "cl/agents/shop-dr/agent.json")


def await_warm(cluster: Cluster) -> None:
    def is_current() -> bool:
        copies = Api("l1").json("/status")["warm"]
        return [copy["state"] for copy in copies] == ["CURRENT"] * len(SOURCES)
    cluster.wait("current warm copies", is_current)
