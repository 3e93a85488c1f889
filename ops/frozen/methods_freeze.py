"""Writes a sample with a guest, a drive, WAL, an import and rotated keys."""
import json
import os
import time
from pathlib import Path

import listing
import servers
import sources
from cluster import EXPECTED, PASSPHRASE, Api, Cluster
from sandbox import ROOT
from servers import DRIVE, IMAGES, POSTGRES, output, sql, virsh

AGENT_DATA = ROOT / "cl/agents/alpha-local/data"
FILES = ROOT / "src/files"
SERVER = POSTGRES / "data"


def expect(kind: str, selection: str, lines: list[str]) -> None:
    """Notes what `holdfast restore SELECTION` must bring back."""
    with open(EXPECTED / "restores.jsonl", "a") as restores:
        print(json.dumps([kind, selection, lines]), file=restores)


def back_up(cluster: Cluster, source: str | Path) -> str:
    cluster.run(f"client set alpha --source {source} --yes")
    piece = cluster.back_up("alpha")
    cluster.say(f"backed up {source}")
    return piece


def create_cluster(cluster: Cluster) -> None:
    EXPECTED.mkdir()
    (ROOT / "pass").write_text("leaked donkey\n")
    cluster.run(f"init {ROOT}/cl --name frozen {PASSPHRASE}")
    cluster.start_nodes("l1", "d1")
    cluster.await_sync()
    cluster.run("policy add century --retention P36500D")
    cluster.run("group set standard --policy century --yes")
    cluster.run("client add alpha --address 127.10.11.22:3456 --dr-address"
                f" 127.50.4.22:3456 --source {FILES} {PASSPHRASE}")
    cluster.start_agents("alpha-local")
    cluster.await_agents("alpha-local")


def configure_agent(cluster: Cluster) -> None:
    for name, text in {
        "libvirt.conf": f"uri = {servers.LIBVIRT}\nimages = {IMAGES}\n"
                        f"scratch = {IMAGES}\n",
        "databases/postgres.conf": f"socket = {SERVER}\n"
                                   f"programs = {servers.PG_PROGRAMS}\n",
        "conf/rclone/rclone.conf":
            "[drive]\ntype = webdav\n"
            f"url = http://127.0.0.1:{servers.DRIVE_PORT}\n",
    }.items():
        sources.put(AGENT_DATA / name, text.encode(), 0o600)
    cluster.run(f"method keygen inhouse --dir {ROOT}/src")
    cluster.run(f"method sign {cluster.checkout}/media-agent/methods/rclone"
                f" --key {ROOT}/src/inhouse.key --out {ROOT}/src/rclone.zip")
    cluster.run(f"method trust {ROOT}/src/inhouse.pem")
    cluster.run(f"method add {ROOT}/src/rclone.zip")


def start_guest() -> None:
    """A paused guest with two sparse disks, whose last blocks are short."""
    disks = ""
    for device, kind in (("vda", "qcow2"), ("vdb", "raw")):
        raw = sources.put(IMAGES / "new", sources.noise(device, 9000))
        os.truncate(raw, 3 << 20)
        with open(raw, "ab") as file:
            file.write(sources.noise(kind, 4096))
        output("qemu-img", "convert", "-O", kind, raw, IMAGES / device)
        disks += (f"<disk type='file'><driver type='{kind}'/><source file="
                  f"'{IMAGES / device}'/><target dev='{device}'/></disk>")
    (IMAGES / "web.xml").write_text(
        "<domain type='qemu'><name>web</name><memory unit='MiB'>48</memory>"
        "<os><type arch='x86_64' machine='pc'>hvm</type></os>"
        f"<devices>{disks}<controller type='usb' model='none'/>"
        "<memballoon model='none'/></devices></domain>")
    virsh("define", IMAGES / "web.xml")
    virsh("start", "--paused", "web")


def back_up_guest(cluster: Cluster, change: str) -> None:
    """Lets the guest run a command of qemu-io on vda, and backs it up."""
    for command in (change, "flush"):
        virsh("qemu-monitor-command", "web", "--hmp", "qemu-io -d /machine/"
              f'peripheral/virtio-disk0/virtio-backend "{command}"')
    piece = back_up(cluster, "libvirt://web")
    expect("guest", piece, servers.describe_guest("web"))


def back_up_drive(cluster: Cluster, seed: str) -> None:
    shared = DRIVE / "Shared"
    (shared / seed / "empty folder").mkdir(parents=True)
    for size, name in enumerate(("empty", "grüße", "a*b", "deep/er/file")):
        sources.put(shared / seed / name, sources.noise(seed, 700 * size))
    piece = back_up(cluster, "rclone://drive:Shared")
    expect("drive", piece, listing.of_contents(shared))


def import_tar(cluster: Cluster) -> None:
    old = ROOT / "src/old"
    sources.plain_files(old, "imported")
    os.link(sources.put(old / "a", b"linked", 0o640), old / "b")
    os.chown(old / "a", 4242, 4243)
    os.setxattr(old / "a", "user.note", b"kept")
    (old / "c").symlink_to("a")
    output("tar", "--format=pax", "--xattrs", "-cf", f"{old}.tar",
           "-C", old.parent, old.name)
    cluster.run(f"import tar {old}.tar --client alpha --time 2020-06-30"
                f" {PASSPHRASE}")
    expect("files", "alpha:/old --at 2020-07-02", listing.of_tree(old))


def await_wal(cluster: Cluster) -> None:
    """Waits until both sites have all that is committed."""
    began = time.monotonic()

    def is_protected() -> bool:
        waited = time.monotonic() - began
        ages = [wal.get("protectedSeconds")
                for client in Api("l1").json("/resources/clients")
                for wal in client.get("wal") or []]
        return any(age is not None and age < waited - 1 for age in ages)
    cluster.wait("the WAL at both sites", is_protected)


def end_wal_job(cluster: Cluster) -> None:
    for job in Api("l1").json("/jobs?state=OPEN"):
        cluster.run(f"jobs --cancel {job['id']}")
    cluster.wait("the end of the WAL job",
                 lambda: not Api("l1").json("/jobs?state=OPEN"))


def ship_wal(cluster: Cluster) -> None:
    """A base backup, and two jobs of WAL over several segments."""
    def commit(word: str) -> None:
        sql(SERVER, f"INSERT INTO item (word) SELECT '{word}' || n"
                    " FROM generate_series(1, 20) n;"
                    "DELETE FROM item WHERE id = (SELECT min(id) FROM item)")

    output(*servers.AS_POSTGRES, servers.PG_PROGRAMS / "initdb", "-N",
           "-A", "trust", SERVER)
    with open(SERVER / "postgresql.conf", "a") as config:
        config.write("max_slot_wal_keep_size = '1GB'\n")
    servers.start_postgres(SERVER)
    sql(SERVER, "CREATE TABLE item (id serial PRIMARY KEY, word text)")
    commit("base")
    cluster.run("client set alpha --source pgbase://main --ship-wal --yes")
    expect("postgres", cluster.back_up("alpha"), servers.rows(SERVER))
    commit("early")
    time.sleep(2)
    moment = time.strftime("%FT%TZ", time.gmtime(time.time()))
    expect("postgres", f"alpha:pgbase://main --until {moment}",
           servers.rows(SERVER))
    time.sleep(2)
    commit("later")
    await_wal(cluster)
    end_wal_job(cluster)
    sql(SERVER, "SELECT pg_switch_wal()")
    commit("last")
    expect("postgres", "alpha:pgbase://main --until latest",
           servers.rows(SERVER))
    await_wal(cluster)
    end_wal_job(cluster)
    cluster.run("client set alpha --ship-wal false --yes")
    end_wal_job(cluster)
    servers.stop_postgres(SERVER)
    cluster.say("WAL shipped")


def rotate_keys(cluster: Cluster) -> None:
    new = sources.put(ROOT / "new-pass", b"correct horse\n")
    cluster.run(f"key rotate --yes {PASSPHRASE} --new-passphrase-file {new}")
    new.replace(ROOT / "pass")
    cluster.await_sync()
    cluster.say("keys rotated")


def write(cluster: Cluster) -> None:
    servers.start(cluster)
    start_guest()
    create_cluster(cluster)
    configure_agent(cluster)
    import_tar(cluster)
    ship_wal(cluster)
    back_up_guest(cluster, "write -P 1 1M 4k")
    back_up_guest(cluster, "write -P 2 2M 4k")  # reads only changed blocks
    back_up_drive(cluster, "first")
    rotate_keys(cluster)
    sources.plain_files(FILES, "rotated")
    expect("files", back_up(cluster, FILES), listing.of_tree(FILES))
    back_up_drive(cluster, "second")
    pieces = [piece["piece"] for piece in Api("l1").json("/pieces")]
    cluster.await_protected(pieces)
    (EXPECTED / "pieces").write_text("\n".join(pieces) + "\n")
    virsh("destroy", "web")
    cluster.stop("alpha-local", "l1", "d1")
