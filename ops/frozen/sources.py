"""Makes the data that `freeze` backs up. Needs root, and ext4."""
import contextlib
import hashlib
import os
import sqlite3
import stat
import struct
import subprocess
from pathlib import Path

# Past 256 KiB the chunker cuts after this line, so a file that compresses
# to almost nothing has two chunks.
CUT = b"the chunker cuts behind this line, as FORMAT.md section 1: eUXf\n"
NO_ID = 2**32 - 1


def noise(seed: str, size: int) -> bytes:
    return hashlib.shake_256(seed.encode()).digest(size)


def put(file: Path, data: bytes = b"", mode: int = 0o644) -> Path:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(data)
    file.chmod(mode)
    return file


def plain_files(top: Path, seed: str) -> None:
    """Enough chunks for every member of a pool; equal for equal seeds."""
    put(top / seed / "two-chunks", b"first\n" * 45000 + CUT + seed.encode())
    for n in range(40):
        put(top / seed / f"own-chunk-{n}", noise(f"{seed}{n}", 1025 + n))
        put(top / seed / f"shared-chunk-{n}", noise(f"{n}{seed}", 3 * n))


def odd_files(top: Path) -> None:
    """Every kind of entry and of metadata that a manifest holds."""
    for name in (b"with space", "grüße-日本".encode(), b"not-utf8-\xff\xfe",
                 b"new\nline", b"-dash", b"back\\slash*?[", b"n" * 255):
        put(top / "names" / os.fsdecode(name), name)
    for mode in (0, 0o600, 0o4755, 0o2750):
        put(top / f"modes/{mode:o}", b"mode", mode)
    (top / "modes/sticky").mkdir()
    (top / "modes/sticky").chmod(0o1777)
    for owner in (1, 4242, 3_000_000_000):
        os.chown(put(top / f"owners/{owner}", b"owner"), owner, owner + 1)
    for nanos in (-315619200 * 10**9 + 5, 0, 7258118401 * 10**9 - 1):
        os.utime(put(top / f"times/{nanos}", b"time"), ns=(nanos, nanos))

    os.link(put(top / "links/a", noise("hard", 3000)), top / "links/b")
    os.link(put(top / "links/tiny-a", b"tiny"), top / "links/tiny-b")
    (top / "links/relative").symlink_to("../modes/600")
    (top / "links/dangling").symlink_to(os.fsdecode(b"/no/such/\xff"))
    os.truncate(put(top / "holes/all"), 3 << 20)
    with open(top / "holes/middle", "wb") as file:
        for offset in (0, 2 << 20, 4 << 20):
            file.seek(offset)
            file.write(noise(f"hole{offset}", 4096))

    os.setxattr(put(top / "attributes/user"), "user.note", b"\0\1\xff")
    acl = [(1, 6, NO_ID), (2, 4, 4242), (4, 4, NO_ID), (16, 4, NO_ID),
           (32, 0, NO_ID)]
    os.setxattr(
        put(top / "attributes/acl"), "system.posix_acl_access",
        struct.pack("<I", 2) + b"".join(struct.pack("<HHI", *e) for e in acl))
    subprocess.run(["chattr", "+d", put(top / "attributes/flag")], check=True)
    os.mkfifo(top / "fifo", 0o640)
    os.mknod(top / "null", stat.S_IFCHR | 0o600, os.makedev(1, 3))
    # A folder whose manifest takes several nodes.
    for n in range(2500):
        os.utime(put(top / f"many/{n:04}"), (0, 0))


def change_odd_files(top: Path) -> None:
    (top / "links/b").unlink()
    (top / "many/1234").unlink()
    (top / "names/-dash").rename(top / "names/moved")
    (top / "modes/600").chmod(0o400)


def many_chunks(top: Path, count: int) -> None:
    """One chunk for each file: files of up to 1 KiB would share chunks."""
    for n in range(count):
        put(top / str(n // 1000) / str(n), b"%01100d" % n)


def database(file: Path) -> None:
    file.parent.mkdir(parents=True)
    with contextlib.closing(sqlite3.connect(file)) as shop, shop:
        shop.executescript("""
            PRAGMA user_version = 7;
            CREATE TABLE item (id INTEGER PRIMARY KEY, name, price, picture);
            CREATE INDEX item_by_name ON item (name);""")
        shop.executemany(
            "INSERT INTO item VALUES (?, ?, ?, ?)",
            [(n, f"ä{n}", n / 8, noise(f"row{n}", 16)) for n in range(300)])
