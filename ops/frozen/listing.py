"""Describes what a restore must bring back. Shares no code with Holdfast.

The samples hold listings in this form, so it must not change.
"""
import array
import contextlib
import fcntl
import hashlib
import os
import sqlite3
import stat
from pathlib import Path
from typing import Iterator

FS_IOC_GETFLAGS = 0x80086601
FLAGS = {0x10: "i", 0x20: "a", 0x40: "d", 0x80: "A", 0x800000: "C"}


def of_tree(top: Path) -> list[str]:
    """One line for each path: metadata, links, and a hash of the content."""
    return list(_lines(os.fsencode(top), b".", {}))


def of_contents(top: Path) -> list[str]:
    """Names and hashes alone, for a drive, which keeps no more."""
    return [f"{path.relative_to(top)} " + (
        "folder" if path.is_dir()
        else hashlib.sha256(path.read_bytes()).hexdigest())
        for path in sorted(top.rglob("*"))]


def of_database(file: Path) -> list[str]:
    with contextlib.closing(sqlite3.connect(file)) as database:
        return _dump(database)


def of_dump(text: str) -> list[str]:
    """As `of_database`, of `sqlite3 FILE 'pragma user_version' .dump`."""
    version, script = text.split("\n", 1)
    with contextlib.closing(sqlite3.connect(":memory:")) as database:
        database.executescript(f"PRAGMA user_version = {version}; {script}")
        return _dump(database)


def _dump(database: sqlite3.Connection) -> list[str]:
    version = database.execute("PRAGMA user_version").fetchone()[0]
    return [str(version), *database.iterdump()]


def _lines(
    path: bytes, shown: bytes, first_links: dict[int, str]
) -> Iterator[str]:
    found = os.lstat(path)
    kind = stat.S_IFMT(found.st_mode)
    name = repr(shown)[1:]
    row = [name, oct(found.st_mode), f"{found.st_uid}:{found.st_gid}",
           f"mtime={found.st_mtime_ns}"]
    for key in sorted(os.listxattr(path, follow_symlinks=False)):
        value = os.getxattr(path, key, follow_symlinks=False)
        row.append(f"{key}={value.hex()}")
    if kind in (stat.S_IFCHR, stat.S_IFBLK):
        row.append(f"dev={os.major(found.st_rdev)}:{os.minor(found.st_rdev)}")
    if kind == stat.S_IFLNK:
        row.append(f"-> {os.readlink(path)!r}")
    if kind != stat.S_IFDIR and found.st_nlink > 1:
        row.append("hard=" + first_links.setdefault(found.st_ino, name))
    if kind == stat.S_IFREG:
        bits = array.array("L", [0])
        with open(path, "rb") as file:
            digest = hashlib.sha256(file.read()).hexdigest()
            fcntl.ioctl(file, FS_IOC_GETFLAGS, bits)
        flags = "".join(flag for bit, flag in FLAGS.items() if bits[0] & bit)
        row += [f"size={found.st_size}", digest[:24],
                f"MBonDisk={found.st_blocks * 512 >> 20}", f"flags={flags}"]
    yield " ".join(row)
    if kind == stat.S_IFDIR:
        for child in sorted(os.listdir(path)):
            below = b"/" + child
            yield from _lines(path + below, shown + below, first_links)
