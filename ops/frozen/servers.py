"""Private servers that the agent backs up: libvirt, WebDAV, PostgreSQL."""
import hashlib
import shutil
import subprocess
from pathlib import Path
from xml.etree import ElementTree

import sandbox
from cluster import PATIENCE_SECONDS, Cluster, listens, require
from sandbox import ROOT

IMAGES = ROOT / "src/vm"
LIBVIRT = f"qemu+unix:///system?socket={IMAGES}/libvirt-sock"
DRIVE = ROOT / "src/drive"
DRIVE_PORT = 8081
POSTGRES = ROOT / "src/pg"
# A base backup opens only in the major version that wrote it.
PG_PROGRAMS = Path("/usr/lib/postgresql/15/bin")
AS_POSTGRES = ["setpriv", "--reuid=postgres", "--regid=postgres",
               "--init-groups"]


def output(*command: str | Path) -> str:
    done = subprocess.run(
        command, cwd=ROOT, stdin=subprocess.DEVNULL, text=True,
        capture_output=True, timeout=PATIENCE_SECONDS)
    require(done.returncode == 0, f"{command}: {done.stdout}{done.stderr}")
    return done.stdout.strip()


def start(cluster: Cluster) -> None:
    """Starts libvirt and the drive, and makes PostgreSQL's folder."""
    for folder in (IMAGES, DRIVE, POSTGRES):
        folder.mkdir(parents=True)
    shutil.chown(POSTGRES, "postgres")
    cluster.start("libvirt", sandbox.HERE.parent / "guest/libvirtd", IMAGES)
    cluster.start("drive", "rclone", "serve", "webdav", DRIVE,
                  f"--addr=127.0.0.1:{DRIVE_PORT}", "--config=/dev/null",
                  "--dir-cache-time=0")
    cluster.wait("libvirt", lambda: virsh("version"))
    cluster.wait("the drive", lambda: listens("127.0.0.1", DRIVE_PORT))


def virsh(*words: str | Path) -> str:
    return output("virsh", "--connect", LIBVIRT, *words)


def describe_guest(name: str) -> list[str]:
    """The guest's memory, and a hash of what it sees of each disk."""
    domain = ElementTree.fromstring(virsh("dumpxml", name))
    lines = [f"memory {domain.findtext('memory')}"]
    for disk in domain.iter("disk"):
        parts = {part.tag: part.attrib for part in disk}
        raw = IMAGES / f"{name}.seen"
        output("qemu-img", "convert", "-U", "-f", parts["driver"]["type"],
               parts["source"]["file"], raw)
        digest = hashlib.sha256(raw.read_bytes()).hexdigest()
        lines.append(f"{parts['target']['dev']} {digest}")
    return lines


def start_postgres(data: Path) -> None:
    """The server listens only on a socket in its data folder."""
    output(*AS_POSTGRES, PG_PROGRAMS / "pg_ctl", "start", "-D", data,
           "-t", str(PATIENCE_SECONDS), "-l", f"{data}.log",
           "-o", f"-h '' -k {data}")


def stop_postgres(data: Path) -> None:
    output(*AS_POSTGRES, PG_PROGRAMS / "pg_ctl", "stop", "-D", data,
           "-t", str(PATIENCE_SECONDS))


def sql(data: Path, statement: str) -> str:
    return output(PG_PROGRAMS / "psql", "-XqAt", "-U", "postgres",
                  "-h", data, "-c", statement)


def rows(data: Path) -> list[str]:
    return sql(data, "SELECT * FROM item ORDER BY id").splitlines()
