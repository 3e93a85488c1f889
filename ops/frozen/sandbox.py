"""Runs a script in private namespaces, with a shifted wall clock.

A sample records absolute paths, loopback addresses and certificates that
expire. In the sandbox it always finds the same folder, free ports and the
day on which it was frozen. No process outlives the sandbox.
"""
import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Callable

HERE = Path(__file__).resolve().parent
ROOT = Path("/tmp/hf-frozen")
TAR = ["tar", "--numeric-owner", "--xattrs", "--xattrs-include=user.*"]
WORK = "HOLDFAST_FROZEN_WORK"


def is_inside() -> bool:
    return WORK in os.environ


def logs() -> Path:
    """The folder for logs, which is no part of the sample."""
    return Path(os.environ[WORK]) / "logs"


def run(args: list[str], prepare: Callable[[Path], int], kept: Path) -> int:
    """Runs this script again, in a sandbox, and returns its exit code.

    `prepare` fills the folder that becomes ROOT, and returns the time at
    which the clock starts. The logs are copied to `kept`.
    """
    for tool in ("cc", "ip", "setpriv", "unshare", "zstd"):
        if not shutil.which(tool):
            sys.exit(f"Program {tool} is missing: install it.")
    if os.geteuid() != 0:
        sys.exit("Namespaces and file owners need root: run this as root.")
    # Never removed: that would unmount it in the sandboxes of other runs.
    ROOT.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="holdfast-frozen-") as name:
        work = Path(name)
        work.chmod(0o711)  # PostgreSQL's user loads the clock, too
        (work / "logs").mkdir()
        (work / ROOT.name).mkdir()
        shift = prepare(work / ROOT.name) - int(time.time())
        clock = work / "clock.so"
        subprocess.run(
            ["cc", "-shared", "-fPIC", "-O1", HERE / "clock.c", "-o", clock],
            check=True)
        enter = 'ip link set lo up && mount --bind "$1" "$2" && shift 2'
        try:
            return subprocess.run([
                "setpriv", "--pdeathsig", "KILL",
                "unshare", "--net", "--pid", "--mount-proc", "--kill-child",
                "sh", "-c", enter + ' && exec "$@"', "sh",
                work / ROOT.name, ROOT,
                "env", f"{WORK}={work}", f"LD_PRELOAD={clock}",
                f"HOLDFAST_CLOCK_SHIFT={shift}", "LC_ALL=C.UTF-8",
                sys.executable, "-Bu", sys.argv[0], *args,
            ]).returncode
        finally:
            shutil.rmtree(kept, ignore_errors=True)
            shutil.copytree(work / "logs", kept)
