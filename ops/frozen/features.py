"""Finds out, from its files alone, which stored formats a sample has."""
import contextlib
import sqlite3
import struct
from pathlib import Path
from typing import Iterator

from cluster import NODES
from sandbox import ROOT

PACK_HEADER_BYTES = 64
RECORD_HEADER_BYTES = 48

# What `freeze` must achieve with every release.
ALL = {
    "sealed pack", "swept pack", "index run", "Raft snapshot", "pool",
    "bucket", "portal statistics", "data/sent",
}
# The same for `freeze --methods`.
OF_METHODS = {"retired keys", "method package"}
# And for `freeze --plans`.
OF_PLANS = {"warm copies", "closed Raft log"}


def files(pattern: str) -> list[Path]:
    return [file for file in NODES.glob(pattern) if file.stat().st_size > 0]


def is_swept(index: Path) -> bool:
    """Whether a pack's index (PackIndexFile) lists only a part of it."""
    data = index.read_bytes()
    pack_bytes, frames = struct.unpack_from(">qi", data, 32)
    listed = PACK_HEADER_BYTES + sum(
        RECORD_HEADER_BYTES + int.from_bytes(data[84 + 44 * n:88 + 44 * n])
        for n in range(frames))
    return bool(frames > 0 and listed < pack_bytes)


def run_layout(run: Path) -> int:
    """The version in the summary of an index run (IndexRunFile)."""
    data = run.read_bytes()
    summary = len(data) - 8 - int.from_bytes(data[-8:-4])
    return int.from_bytes(data[summary + 4:summary + 8])


def portal_rows() -> Iterator[object]:
    for file in ROOT.glob("portal/data/*.db"):
        # Immutable, so that looking changes no file.
        uri = f"file:{file}?immutable=1"
        with contextlib.closing(sqlite3.connect(uri, uri=True)) as database:
            yield from database.execute("SELECT * FROM run").fetchall()


def found() -> set[str]:
    indexes = files("l*/data/store/packs/*.idx")
    runs = files("l*/data/store/index/*.run")
    has = {
        "sealed pack": indexes,
        "swept pack": any(map(is_swept, indexes)),
        "index run": runs,
        "node copies": files("*/data/store/nodes/*.nodes"),
        "Raft snapshot": files("l1/data/raft/lineages/*/sm/snapshot.*"),
        "closed Raft log": files("l1/data/raft/archive/*/current/log_*"),
        "pool": files("l1/data/store/packs/*.pack")
        and files("l4/data/store/packs/*.pack"),
        "bucket": files("d1/data/store/packs/*.map")
        and list(ROOT.glob("s3/buckets/frozen/d1/*")),
        "portal statistics": list(portal_rows()),
        "retired keys": any(b"-retired-" in log.read_bytes()
                            for log in files("l1/data/audit/*.jsonl")),
        "method package": list(ROOT.glob("cl/agents/**/rclone-method")),
        "warm copies": list(ROOT.glob("cl/agents/*/data/warm/*/state.json")),
        "data/sent": files("l1/data/sent"),
    }
    layouts = {f"index run of layout {run_layout(run)}" for run in runs}
    return {name for name, evidence in has.items() if evidence} | layouts
