"""Writes a sample with warm copies, a plan's runs, marks and found guests."""
import json
import os
import time
from pathlib import Path

import listing
import servers
import shop
import sources
from cluster import EXPECTED, PASSPHRASE, Api, Cluster, require
from sandbox import ROOT
from servers import IMAGES, output, virsh

PLAN = """plans:
  shop:
    trusted: true
    steps:
      - name: all
        restore: shop
        check: is-up
        timeout: 3s
"""
# What `check` compares with the answers of a later release.
ANSWERS = ["/plans/runs", "/pieces", "/jobs", "/guests?client=host"]


def create_cluster(cluster: Cluster) -> None:
    EXPECTED.mkdir()
    (ROOT / "src").mkdir()
    (ROOT / "pass").write_text("correct horse\n")
    cluster.run(f"init {ROOT}/cl --name frozen {PASSPHRASE}")
    cluster.start_nodes("l1", "d1")
    cluster.await_sync()
    cluster.run("policy add century --retention P36500D")
    cluster.run("group set standard --policy century --yes")


def find_guests(cluster: Cluster) -> None:
    """Of a host's three guests, two vanish, and one of these is excused."""
    servers.start(cluster)
    for name in ("present", "vanished", "acknowledged"):
        disk = sources.put(IMAGES / name, sources.noise(name, 4096))
        (IMAGES / "guest.xml").write_text(
            f"<domain type='qemu'><name>{name}</name>"
            "<memory unit='MiB'>48</memory><os><type arch='x86_64'"
            " machine='pc'>hvm</type></os><devices><disk type='file'>"
            f"<driver type='raw'/><source file='{disk}'/><target dev='vda'/>"
            "</disk></devices></domain>")
        virsh("define", IMAGES / "guest.xml")
    cluster.run("client add host --address 127.10.11.23:3456"
                f" --source libvirt://* {PASSPHRASE}")
    sources.put(ROOT / "cl/agents/host-local/data/libvirt.conf",
                f"uri = {servers.LIBVIRT}\nimages = {IMAGES}\n"
                f"scratch = {IMAGES}\n".encode(), 0o600)
    cluster.start_agents("host-local")
    cluster.await_agents("host-local")
    cluster.back_up("host")
    virsh("undefine", "vanished")
    virsh("undefine", "acknowledged")
    cluster.run("backup host --wait-for dr-data", exit_code=6)
    cluster.run("client guests host --acknowledge acknowledged")
    cluster.stop("host-local")
    cluster.say("guests found")


def add_shop(cluster: Cluster) -> None:
    shop.DISKS.mkdir()
    for name in ("local", "dr"):
        output("mkfs.ext4", "-q", "-b", "4096", "-O", "^has_journal",
               shop.DISKS / f"{name}.ext4", "32M")
    shop.mount_disks()
    sources.plain_files(shop.FILES, "first")
    os.truncate(sources.put(shop.IMAGE, sources.noise("disk", 9000)), 3 << 20)
    cluster.run(
        "client add shop --address 127.10.11.22:3456 --dr-address"
        f" 127.50.4.22:3456 --critical --warm {PASSPHRASE}",
        *(f"--source={source}" for source in shop.SOURCES))
    for agent in ("shop-local", "shop-dr"):
        sources.put(ROOT / "cl/agents" / agent / "data/hooks/is-up",
                    f"#!/bin/sh\ntest -e {shop.IS_UP}\n".encode(), 0o755)
    shop.IS_UP.touch()
    (ROOT / "src/plan.yaml").write_text(PLAN)
    cluster.run(f"apply -f {ROOT}/src/plan.yaml --yes")
    cluster.start_agents("shop-local")
    shop.start_stand_in(cluster)
    cluster.await_agents("shop-local", "shop-dr")


def work(cluster: Cluster, disk: Path, node: str, word: str) -> str:
    """Writes to a machine's disk, backs it up, and notes what that holds."""
    files = disk / shop.FILES.name
    sources.put(files / word, sources.noise(word, 2000))
    with open(disk / shop.IMAGE.name, "ab") as image:
        image.write(sources.noise(word, 4096))
    cluster.await_idle(node)
    job = cluster.run("backup shop --wait-for local --json")
    piece = str(json.loads(job)["piece"])
    with open(EXPECTED / "restores.jsonl", "a") as restores:
        print(json.dumps([piece, listing.of_tree(files)]), file=restores)
    cluster.say(f"backed up '{word}'")
    return piece


def go_to_dr_and_home(cluster: Cluster) -> None:
    cluster.stop("l1", "shop-local")
    cluster.wait("the failover", lambda: cluster.run("failover --yes"))
    cluster.run("plan run shop --yes")
    work(cluster, shop.STAND_IN, "d1", "at DR")
    cluster.start_nodes("l1")
    cluster.start_agents("shop-local")
    cluster.await_sync("d1")
    cluster.run("plan run shop --to local --yes")
    cluster.await_sync()
    require((shop.FILES / "at DR").exists(), "the plan has lost a file")
    cluster.say("the plan has run at DR, and moved home")


def fail_jobs(cluster: Cluster) -> None:
    """A refused restore and a stopped run, which keep their reasons."""
    cluster.run(f"restore shop:{shop.FILES} --target {shop.FILES}",
                exit_code=1)
    shop.IS_UP.unlink()
    cluster.run("plan run shop --last-clean --yes", exit_code=1)


def write(cluster: Cluster) -> None:
    create_cluster(cluster)
    find_guests(cluster)
    add_shop(cluster)
    work(cluster, shop.HOME, "l1", "early")
    cluster.run(f"mark {work(cluster, shop.HOME, 'l1', 'wrong')} bad")
    cluster.run(f"mark {work(cluster, shop.HOME, 'l1', 'right')} good")
    shop.await_warm(cluster)
    cluster.run("plan test shop")
    go_to_dr_and_home(cluster)
    work(cluster, shop.HOME, "l1", "at home")
    api = Api("l1")
    cluster.await_protected([piece["piece"] for piece in api.json("/pieces")])
    cluster.run("client warm shop --overwrite")
    shop.await_warm(cluster)
    fail_jobs(cluster)
    cluster.await_idle()
    time.sleep(5)  # for DR to apply the last entries
    api = Api("l1")
    (EXPECTED / "answers.json").write_text(
        json.dumps({path: api.json(path) for path in ANSWERS}, indent=1))
    cluster.stop("shop-local", "shop-dr", "l1", "d1")
    output("umount", shop.HOME, shop.STAND_IN)
