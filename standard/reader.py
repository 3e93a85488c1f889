#!/usr/bin/python3
"""Lists and restores the backups in a Holdfast store, following the standard
in this folder.

STORE is the folder of a store or a vault, or a downloaded or mounted copy of
a bucket's prefix. It has no client for buckets.
It needs Linux, Python 3.11, and the packages cryptography, argon2-cffi and
zstandard.

`list` prints each backup's id, time, type, size, client and source. It needs
no key, so these fields are unproven.
`restore` writes a backup's root to the new folder TARGET. If the root is a
single file, TARGET holds that file.
Owners are restored by number, and only by root. Paths are limited to 4,095
bytes.

An entry that cannot be restored is an error: it is left out, the rest is
restored, and the exit code is 1.
An attribute that the target cannot hold is a warning, which does not change
the exit code.
"""
import argparse
import base64
import errno
import fcntl
import hashlib
import hmac
import json
import os
import re
import signal
import stat
import struct
import sys
import unicodedata
from bisect import bisect_right
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from datetime import datetime, timedelta
from functools import cache
from itertools import accumulate, chain, islice
from pathlib import Path
from typing import Any, BinaryIO, NamedTuple
from uuid import UUID

import zstandard
from argon2.low_level import Type, hash_secret_raw  # type: ignore[import]
from cryptography.exceptions import (
    InvalidSignature,
    InvalidTag,
    UnsupportedAlgorithm,
)
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from cryptography.hazmat.primitives.serialization import load_der_private_key

EXAMPLES = """examples:
  reader.py list data/store
  reader.py restore data/store passphrase.txt BACKUP-ID restored"""

DATA, NODE, PIECE = KINDS = 1, 2, 3
DIRECTORY, DIRECTORY_INDEX, CONTENT, CONTENT_INDEX, SENT = BODIES = (
    3,
    4,
    5,
    6,
    7,
)  # field numbers in a Node
ENTRY_TYPES = {
    1: stat.S_IFREG,
    2: stat.S_IFDIR,
    3: stat.S_IFLNK,
    4: stat.S_IFIFO,
    5: stat.S_IFSOCK,
    6: stat.S_IFCHR,
    7: stat.S_IFBLK,
}
MAX_FRAME, MAX_PLAIN, CHATTR_FLAGS = 4_456_501, 4 << 20, 0x83C4FF
FS_IOC_GETFLAGS, FS_IOC_SETFLAGS = (
    0x80086601,
    0x40086602,
)  # as on x86-64 and arm64
NONCE_0 = bytes(12)
OBJECT_NAME = r"([0-9]{10})-([0-9]{10,})-[0-9a-f]{8}"

Key = ec.EllipticCurvePrivateKey
Location = NamedTuple(
    "Location",
    [("id", bytes), ("offset", int), ("length", int), ("kind", int)],
)
Reference = NamedTuple("Reference", [("id", bytes), ("key", bytes)])


# Errors


class Invalid(Exception):
    """Input that is missing, damaged or against the standard."""


MALFORMED = (
    ValueError,
    LookupError,
    TypeError,
    OverflowError,
    RecursionError,
    struct.error,
    zstandard.ZstdError,
    UnsupportedAlgorithm,
)
exit_code = 0


def require(condition: object, problem: str) -> None:
    if not condition:
        raise Invalid(problem)


def printable(text: str) -> str:
    """Escapes control characters, because clients choose names."""
    return "".join(
        char if char.isprintable() else ascii(char)[1:-1] for char in text
    )


def warning(text: str) -> None:
    print("warning:", printable(text), file=sys.stderr)


def error(text: str) -> None:
    global exit_code
    exit_code = 1
    print("error:", printable(text), file=sys.stderr)


@contextmanager
def reported(
    subject: object, report: Callable[[str], None] = error
) -> Iterator[None]:
    """Reports a failure of the block in one line, and continues after the
    block."""
    prefix = f"{subject}: " if subject else ""
    try:
        yield
    except Invalid as problem:
        report(f"{prefix}{problem}")
    except OSError as problem:
        report(
            f"{subject or problem.filename or 'input or output'}:"
            f" {problem.strerror}"
        )
    except MALFORMED as problem:
        report(f"{prefix}malformed data ({problem})")


# Encodings


def sha256(data: bytes) -> bytes:
    return hashlib.sha256(data).digest()


@cache
def crc_of_byte(crc: int) -> int:
    for _ in range(8):
        crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    return crc


def ends_in_crc32c(data: bytes) -> bool:
    crc = 0xFFFFFFFF
    for byte in data[:-4]:
        crc = crc >> 8 ^ crc_of_byte(crc & 0xFF ^ byte)
    return crc ^ 0xFFFFFFFF == int.from_bytes(data[-4:])


def varint(data: bytes, at: int) -> tuple[int, int]:
    """Returns the value and the offset after it."""
    value = 0
    for count, byte in enumerate(data[at:at + 10]):
        value |= (byte & 0x7F) << 7 * count
        if byte < 0x80:
            return value, at + count + 1
    raise Invalid("invalid protobuf varint")


class Message:
    """A protobuf message, whose fields are read by number. An absent field is
    0 or empty."""

    def __init__(self, data: bytes) -> None:
        self.numbers: dict[int, int] = {}
        self.blobs: dict[int, list[bytes]] = {}
        at = 0
        while at < len(data):
            tag, at = varint(data, at)
            field, wire_type = divmod(tag, 8)
            require(
                wire_type in (0, 1, 2, 5),
                f"unknown protobuf wire type {wire_type}",
            )
            if wire_type == 0:
                self.numbers[field], at = varint(data, at)
                continue
            length, at = (
                varint(data, at)
                if wire_type == 2
                else (8 if wire_type == 1 else 4, at)
            )
            value, at = data[at:at + length], at + length
            require(at <= len(data), "truncated protobuf message")
            if wire_type == 2:
                self.blobs.setdefault(field, []).append(value)
            else:
                self.numbers[field] = int.from_bytes(value, "little")

    def number(self, field: int) -> int:
        return self.numbers.get(field, 0)

    def signed(self, field: int) -> int:
        return self.number(field) >> 1 ^ -(self.number(field) & 1)

    def blob(self, field: int) -> bytes:
        return self.blobs.get(field, [b""])[-1]

    def text(self, field: int) -> str:
        return self.blob(field).decode()

    def repeated(self, field: int) -> list["Message"]:
        return [Message(blob) for blob in self.blobs.get(field, [])]

    def packed(self, field: int) -> Iterator[int]:
        require(
            field not in self.numbers, f"protobuf field {field} is not packed"
        )
        data, at = b"".join(self.blobs.get(field, [])), 0
        while at < len(data):
            value, at = varint(data, at)
            yield value


# STORE.md


def read_at(pack: BinaryIO, offset: int, length: int) -> bytes:
    try:
        return os.pread(pack.fileno(), length, offset)
    except OSError as problem:
        if problem.errno != errno.EIO:
            raise
        return bytes(length)  # a bad sector is damage, and must not end a scan


def frame_kind(frame: bytes) -> int:
    require(len(frame) >= 32 and frame[:4] == b"HFFR", "not a frame")
    require(frame[4] == 2, f"unknown frame version {frame[4]}")
    require(frame[5] in KINDS, f"unknown frame kind {frame[5]}")
    return frame[5]


def parse_index(
    index: bytes, pack: int, incarnation: bytes | None
) -> list[Location] | None:
    """Returns None unless the index is valid."""
    if (
        len(index) < 80
        or index[:4] != b"HFIX"
        or sha256(index[:-32]) != index[-32:]
    ):
        return None
    version, own_incarnation, number, pack_length, count = struct.unpack_from(
        ">I16sQQI", index, 4
    )
    require(version == 2, f"unknown index version {version}")
    if (
        len(index) != 80 + 44 * count
        or number != pack
        or incarnation not in (None, own_incarnation)
    ):
        return None
    entries = [
        Location(*fields)
        for fields in struct.iter_unpack(">32sIIB3x", index[48:-32])
    ]
    end = 64
    for entry in entries:
        if (
            entry.kind not in KINDS
            or entry.offset - 48 < end
            or not 1 <= entry.length <= MAX_FRAME
        ):
            return None
        end = entry.offset + entry.length
    return entries if end <= pack_length else None


def scan(pack: BinaryIO, stamp: int) -> Iterator[Location]:
    """Yields the intact frames of a pack that has no valid index."""
    at = intact_end = 64
    maybe_forged = False  # a search with stamp 0 may have ended inside a frame
    while len(header := read_at(pack, at, 48)) == 48:
        magic, length, frame_id, own_stamp = struct.unpack_from(
            ">4sI32sI", header
        )
        valid = (
            magic == b"HFRC"
            and 1 <= length <= MAX_FRAME
            and ends_in_crc32c(header)
        )
        if valid and at == intact_end and not maybe_forged:
            stamp = own_stamp
        if valid and stamp in (0, own_stamp):
            frame = read_at(pack, at + 48, length)
            intact = len(frame) == length and sha256(frame) == frame_id
            if intact:
                if at != intact_end:
                    warning(
                        f"{pack.name}: bytes {intact_end} to {at} are damaged"
                        " or swept"
                    )
                with reported(f"{pack.name}, offset {at + 48}"):
                    yield Location(
                        frame_id, at + 48, length, frame_kind(frame)
                    )
                intact_end = at + 48 + length
            if intact or not maybe_forged:
                at += 48 + length
                continue
        maybe_forged |= stamp == 0
        found = read_at(pack, at + 1, 4096).find(b"HFRC")
        at += 1 + (
            found if found >= 0 else 4096 - 3
        )  # the magic may lie across the end of the block


def read_incarnation(folder: Path) -> bytes | None:
    """Returns None if STORE is missing or damaged: the packs repeat its
    content."""
    text = (
        (folder / "STORE").read_bytes()
        if (folder / "STORE").is_file()
        else b""
    )
    if version := re.match(rb"holdfastStore (\d+)\n", text):
        require(
            version[1] == b"1",
            f"{folder}: unknown store version {version[1].decode()}",
        )
    found = re.search(
        rb"\nincarnation ([0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})\n", text
    )
    return UUID(found[1].decode()).bytes if found else None


def objects(folder: Path, suffix: str) -> list[Path]:
    """Lists a folder of a bucket's copy, newest first. A copy lacks the
    server's times, so the round decides."""
    rounds = {
        path: int(found[2])
        for path in folder.glob(f"*.{suffix}")
        if (found := re.fullmatch(OBJECT_NAME, path.stem))
    }
    return sorted(rounds, key=lambda path: (rounds[path], path), reverse=True)


def read_map(path: Path) -> tuple[Path, list[Location]]:
    """Returns a pack's data object, and where the frames are in that."""
    data, at = path.read_bytes(), 51

    def counted(count_bytes: int, item_bytes: int = 1) -> bytes:
        nonlocal at
        start = at + count_bytes
        at = start + item_bytes * int.from_bytes(data[at:start])
        return data[start:at]

    require(
        data[:4] == b"HFPM" and sha256(data[:-32]) == data[-32:],
        "the map is damaged",
    )
    version, number = struct.unpack_from(">II", data, 4)
    require(version == 1, f"unknown map version {version}")
    key, _, _, _ = [counted(2) for _ in range(4)]
    stored, _, _ = [counted(4, 8) for _ in range(3)]
    entries = parse_index(counted(4), number, None)
    if entries is None or number != int(path.name[:10]):
        raise Invalid("the map has no valid index of its pack")
    require(
        re.fullmatch(rf"packs/{OBJECT_NAME}\.pack", key.decode()),
        "the map names no data object",
    )
    data_object = path.with_name(key.decode().removeprefix("packs/"))
    require(data_object.is_file(), f"{data_object.name} is missing")
    ranges = list(struct.iter_unpack(">II", stored))
    starts = [start for start, _ in ranges]
    before = [0, *accumulate(end - start for start, end in ranges)]

    def in_object(entry: Location) -> Location:
        n = bisect_right(starts, entry.offset) - 1
        return entry._replace(offset=before[n] + entry.offset - starts[n])

    return data_object, [in_object(entry) for entry in entries]


def kept_packs(folder: Path) -> set[str]:
    """Returns the packs of PIECE frames that a vault must still have."""
    return {
        found[1]
        for path in folder.glob("notes/keep-*")
        if (found := re.fullmatch(r"keep-([0-9]{10})-([0-9]+)", path.name))
        and int(found[2]) > datetime.now().timestamp()
    }


class Frames:
    """The union of the frames of one or more stores."""

    def __init__(self, folders: list[Path]) -> None:
        self.copies: dict[bytes, list[tuple[Path, Location]]] = {}
        self.piece_ids: list[bytes] = []  # in the order of writing
        self.listed: set[Path] = set()  # the packs whose frames are all known
        self.lost: list[str] = []
        for folder in folders:
            kept = kept_packs(folder)
            if maps := objects(folder / "packs", "map"):
                self.add_bucket(maps)
            elif not objects(folder / "keys", "keys"):
                self.add_store(folder)
            kept -= {
                path.name[:10]
                for path in self.listed
                if path.parent == folder / "packs"
            }
            self.lost += [f"{folder}: pack {pack}" for pack in sorted(kept)]

    def add_bucket(self, newest_first: list[Path]) -> None:
        by_pack: dict[str, list[Path]] = {}
        for path in newest_first:
            by_pack.setdefault(path.name[:10], []).append(path)
        for _, maps in sorted(by_pack.items()):
            for path in maps:
                with reported(path, error if path == maps[-1] else warning):
                    self.add_frames(*read_map(path))
                    self.listed.add(path)
                    break

    def add_store(self, folder: Path) -> None:
        packs = (
            folder / "packs" if (folder / "packs").is_dir() else folder
        )  # a copy of packs/ may have any name
        in_bucket = (
            folder.parts[:1] == ("s3:",)
            or (folder / "BUCKET").exists()
            or any(packs.glob("*.map"))
        )
        require(
            not in_bucket,
            (
                f"{folder}: this store keeps its packs in a bucket; download"
                " or mount that, and name the folder"
            ),
        )
        numbers = sorted(
            {
                name[:10]
                for name in os.listdir(packs)
                if re.fullmatch(r"[0-9]{10}\.(pack|idx)", name)
            }
        )
        require(
            numbers or (folder / "STORE").is_file(),
            f"{folder}: not a store: it has no file STORE and no packs",
        )
        incarnation, stamp = read_incarnation(folder), 0
        for number in numbers:
            path, header = packs / f"{number}.pack", b""
            with reported(path, warning), path.open("rb") as pack:
                header = read_at(pack, 0, 64)
            if (
                len(header) == 64
                and header[:4] == b"HFPK"
                and ends_in_crc32c(header)
            ):
                version, own_incarnation, own_number, stamp = (
                    struct.unpack_from(">I16sQI", header, 4)
                )
                require(
                    version == 2, f"{path}: unknown pack version {version}"
                )
                incarnation = incarnation or own_incarnation
                require(
                    (own_incarnation, own_number)
                    == (incarnation, int(number)),
                    (
                        f"{path}: has another store's incarnation or another"
                        " number"
                    ),
                )
            elif header:
                warning(f"{path}: the pack header is damaged")
            self.add_pack(path, incarnation, stamp)

    def add_pack(
        self, path: Path, incarnation: bytes | None, stamp: int
    ) -> None:
        index, locations = path.with_suffix(".idx"), None
        if index.exists():
            with reported(index):
                locations = parse_index(
                    index.read_bytes(), int(index.stem), incarnation
                )
        if locations is None:
            with reported(path), path.open("rb") as pack:
                locations = list(scan(pack, stamp))
                records = sum(48 + found.length for found in locations)
                if records and 64 + records == path.stat().st_size:
                    self.listed.add(path)
        else:
            self.listed.add(path)
        self.add_frames(path, locations or [])

    def add_frames(self, path: Path, locations: list[Location]) -> None:
        for location in locations:
            self.copies.setdefault(location.id, []).append((path, location))
            if location.kind == PIECE:
                self.piece_ids.append(location.id)

    def intact(self, frame_id: bytes) -> bytes | None:
        """Returns the first copy that matches the id."""
        for path, location in self.copies.get(frame_id, []):
            with suppress(OSError), path.open("rb") as pack:
                if (
                    sha256(
                        frame := read_at(
                            pack, location.offset, location.length
                        )
                    )
                    == frame_id
                ):
                    return frame
        return None


# FRAMES.md: frames and pieces

Frame = NamedTuple(
    "Frame",
    [
        ("header", bytes),
        ("domain", UUID),
        ("children", list[bytes]),
        ("body", bytes),
    ],
)
Piece = NamedTuple(
    "Piece", [("id", UUID), ("frame", Frame), ("body", Message)]
)


def parse_frame(frame: bytes, kind: int) -> Frame:
    require(
        frame_kind(frame) == kind,
        f"a frame has kind {frame[5]} instead of {kind}",
    )
    length, count = struct.unpack_from(">II", frame, 24)
    body_at = 32 + 32 * count
    require(
        len(frame) == body_at + length
        and count in {DATA: [0], NODE: range(8193), PIECE: [1]}[kind],
        "invalid frame header",
    )
    return Frame(
        frame[:body_at],
        UUID(bytes=frame[8:24]),
        [frame[at:at + 32] for at in range(32, body_at, 32)],
        frame[body_at:],
    )


def unseal(
    key: bytes,
    sealed: bytes,
    associated: bytes,
    problem: str,
    nonce: bytes = NONCE_0,
) -> bytes:
    try:
        return AESGCM(key).decrypt(nonce, sealed, associated)
    except InvalidTag:
        raise Invalid(problem) from None


def decrypt(
    frames: Frames, reference: Reference, kind: int
) -> tuple[list[bytes], bytes]:
    """Returns the children's ids and the plain bytes of a DATA or NODE
    frame."""
    name = f"frame {reference.id.hex()}"
    if (stored := frames.intact(reference.id)) is None:
        raise Invalid(
            f"{name} is damaged"
            if reference.id in frames.copies
            else f"{name} is missing"
        )
    frame = parse_frame(stored, kind)
    encoded = unseal(
        reference.key,
        frame.body,
        frame.header,
        f"{name} does not open with its content key",
    )
    (codec, length), plain = struct.unpack_from(">BI", encoded), encoded[5:]
    require(codec in (0, 1), f"{name} has the unknown codec {codec}")
    require(length <= MAX_PLAIN, f"{name} is too long")
    if codec == 1:
        # zstandard ignores max_output_size if the payload states a size.
        require(
            zstandard.frame_content_size(plain) in (-1, length),
            f"{name} has the wrong plain length",
        )
        plain = zstandard.ZstdDecompressor().decompress(
            plain, max_output_size=max(length, 1), allow_extra_data=False
        )
    require(len(plain) == length, f"{name} has the wrong plain length")
    return frame.children, plain


def backups(
    frames: Frames, report_damage: Callable[[str], None]
) -> dict[UUID, Piece]:
    found: dict[UUID, Piece] = {}
    for pack in frames.lost:
        report_damage(f"{pack} is gone or damaged, with backups that it kept")
    for frame_id in dict.fromkeys(frames.piece_ids):
        if (stored := frames.intact(frame_id)) is None:
            report_damage(
                f"PIECE frame {frame_id.hex()} is damaged or missing"
            )
            continue
        with reported(f"PIECE frame {frame_id.hex()}"):
            frame = parse_frame(stored, PIECE)
            body = Message(frame.body)
            require(
                body.number(1) == 2,
                f"unknown PieceBody version {body.number(1)}",
            )
            if not body.number(4):  # `part`
                piece = Piece(UUID(bytes=body.blob(2)), frame, body)
                found.setdefault(piece.id, piece)
    return found


def open_root(piece: Piece, recovery_key: Key) -> Reference:
    secret = open_public_key_slot(
        piece.body.blob(18), 2, UUID(bytes=piece.body.blob(6)), recovery_key
    )
    root_id, body = piece.frame.children[0], piece.frame.body
    require(
        body[-51:-48] == b"\x9a\x01\x30",
        "the PIECE frame does not end in its root key",
    )
    key = hmac.digest(
        secret,
        b"holdfast piece 2" + piece.frame.domain.bytes + root_id + body[:-51],
        "sha256",
    )
    return Reference(
        root_id,
        unseal(
            key,
            body[-48:],
            b"",
            "the PIECE frame has been changed: its root key does not open",
        ),
    )


# KEYS.md


def read_passphrase(name: str) -> bytes:
    """The passphrase in a file. After "raw:", as release 0.2 read the file."""
    file = Path(name.removeprefix("raw:")).read_bytes()
    if name.startswith("raw:"):
        return re.split("[\r\n]", file.decode(errors="replace"))[0].encode()
    marked = (
        encoding
        for encoding in ("utf-32-le", "utf-32-be", "utf-16-le", "utf-16-be")
        if file.startswith("\ufeff".encode(encoding))
    )
    not_text = f"{name}: is not UTF-8 text; save a copy as UTF-8"
    try:
        text = file.decode(next(marked, "utf-8"))
    except UnicodeDecodeError:
        raise Invalid(not_text) from None
    require("\0" not in text, not_text)
    given = re.split("[\r\n]", text.removeprefix("\ufeff"))[0]
    normal = re.sub(
        r"[^\S\x85\xa0\u2007\u202f]+\Z",
        "",
        unicodedata.normalize("NFC", given),
    )
    is_short = len(normal.encode("utf-16-le")) < 2 * 8
    return (given if is_short else normal).encode()


def unseal_with_passphrase(
    passphrases: list[bytes],
    salt_and_costs: bytes,
    sealed: bytes,
    associated: bytes,
    nonce: bytes = NONCE_0,
) -> bytes:
    salt, memory, iterations, lanes = struct.unpack(">16sIII", salt_and_costs)
    require(
        1 <= lanes <= 16
        and 1 <= iterations <= 16
        and 8 * lanes <= memory <= 262_144,
        "the Argon2id costs are out of range",
    )
    for passphrase in passphrases:
        with suppress(Invalid):
            return unseal(
                hash_secret_raw(
                    passphrase,
                    salt,
                    iterations,
                    memory,
                    lanes,
                    32,
                    Type.ID,
                    0x13,
                ),
                sealed,
                associated,
                "",
                nonce,
            )
    raise Invalid("wrong passphrase")


def private_key(pkcs8: bytes) -> Key:
    key = load_der_private_key(pkcs8, None)
    if not isinstance(key, Key) or key.curve.name != "secp256r1":
        raise Invalid("a private key is not a P-256 key")
    return key


def check_slot(slot: bytes, holder: int, content: int, subject: UUID) -> None:
    require(len(slot) > 40 and slot[:4] == b"HFKS", "not a key slot")
    require(slot[4] == 2, f"unknown key slot version {slot[4]}")
    require(
        slot[5:40] == bytes([holder, content, 0]) + subject.bytes + bytes(16),
        "a key slot has the wrong holder, content or subject",
    )


def open_public_key_slot(
    slot: bytes, content: int, subject: UUID, holder: Key
) -> bytes:
    check_slot(slot, 1, content, subject)
    shared = holder.exchange(
        ec.ECDH(),
        ec.EllipticCurvePublicKey.from_encoded_point(
            ec.SECP256R1(), slot[40:105]
        ),
    )
    key = HKDF(SHA256(), 32, b"holdfast key slot 2", slot[:137]).derive(shared)
    return unseal(
        key,
        slot[137:],
        slot[:137],
        "a key slot is damaged, or was sealed for another key",
    )


def open_recovery_slot(
    slot: bytes, keyring: str | bytes, domain: UUID, passphrases: list[bytes]
) -> Key:
    check_slot(slot, 2, 4, domain)
    if keyring and int.from_bytes(slot[56:60]) == 8:
        passphrases = master_secrets(keyring, passphrases)
    secret = unseal_with_passphrase(
        passphrases, slot[40:68], slot[68:], slot[:68]
    )
    return private_key(secret[1 + secret[0]:])


def master_secrets(text: str | bytes, passphrases: list[bytes]) -> list[bytes]:
    """Opens a keyring. Its secrets then serve as passphrases."""
    keyring = json.loads(text)
    version = keyring["holdfastKeyring"]
    require(version == 1, f"unknown keyring version {version}")

    def opened(entry: Any, subject: str, candidates: list[bytes]) -> bytes:
        slot = base64.b64decode(entry["slot"])
        check_slot(slot, 2, 6, UUID(subject))
        return unseal_with_passphrase(
            candidates, slot[40:68], slot[68:], slot[:68]
        )

    secrets = keyring["secrets"]
    for entry in keyring["passphrases"].values():
        with suppress(Invalid):
            current = opened(entry, secrets[0]["id"], passphrases)
            return [opened(one, one["id"], [current]) for one in secrets]
    raise Invalid("wrong passphrase")


def checked_json(lines: list[bytes], marker: str) -> Any:
    """Parses line 1 of KEYS or of an MBR."""
    require(
        len(lines) > 1
        and lines[1] == b"sha256 " + sha256(lines[0]).hex().encode(),
        "damaged: line 2 is not the SHA-256 of line 1",
    )
    fields = json.loads(lines[0])
    require(fields[marker] == 1, f"unknown {marker} version {fields[marker]}")
    return fields


def pem_block(text: str, label: str) -> bytes:
    found = re.search(f"-----BEGIN {label}-----([^-]*)", text)
    return base64.b64decode(found[1]) if found else b""


def open_cluster_key(
    mbr: bytes, passphrases: list[bytes]
) -> tuple[Key, bytes]:
    """Returns the key, and the MBR's keyring if it has one."""
    lines = mbr.split(b"\n")
    cluster = UUID(str(checked_json(lines, "holdfastMbr")["cluster"]))
    require(
        len(lines) > 3 and lines[3].startswith(b"keys "),
        "this MBR has no keys line; try another node's",
    )
    _, checksum, text = lines[3].split(b" ", 2)
    require(
        checksum.decode() == sha256(text).hex(), "the keys line is damaged"
    )
    keys = json.loads(text)
    sealed = pem_block(keys["issuer"]["ca/key.sealed"], "HOLDFAST SEALED KEY")
    keyring = pem_block(keys["issuer"]["ca/key.sealed"], "HOLDFAST KEYRING")
    if keyring:
        passphrases = master_secrets(keyring, passphrases)
    require(sealed[:4] == b"HFSK", "not a sealed issuer key")
    issuer_key = private_key(
        unseal_with_passphrase(
            passphrases, sealed[4:32], sealed[44:], sealed[:44], sealed[32:44]
        )
    )
    cluster_key = private_key(
        open_public_key_slot(
            base64.b64decode(keys["clusterKey"]), 5, cluster, issuer_key
        )
    )
    try:
        cluster_key.public_key().verify(
            base64.b64decode(lines[2].split(b" ")[-1]),
            b"holdfast-mbr-1\n" + lines[0],
            ec.ECDSA(SHA256()),
        )
    except InvalidSignature:
        raise Invalid("the signature is wrong") from None
    return cluster_key, keyring


def record_key(header: bytes, cluster_key: Key) -> bytes:
    scalar = cluster_key.private_numbers().private_value
    return hmac.digest(
        scalar.to_bytes(scalar.bit_length() // 8 + 1), header, "sha256"
    )  # with room for a sign bit


def recovery_slots_in_record(
    record: bytes, cluster_key: Key
) -> dict[str, str]:
    """Returns what KEYS would have as `recoveryKeys`."""
    require(record[:4] == b"HFR1", "damaged, or of an unknown version")
    content = unseal(
        record_key(record[:36], cluster_key),
        record[36:],
        b"",
        "damaged, or of another cluster than the MBR",
    )
    at = 48
    for _ in range(2):  # the node's id and its settings
        at += 2 + int.from_bytes(content[at:at + 2])
    state = Message(content[at:])
    require(state.number(1) == 1, f"unknown State version {state.number(1)}")
    resources = [Message(versioned.blob(1)) for versioned in state.repeated(4)]
    infos = [
        {text.text(1): text.text(2) for text in resource.repeated(6)}
        for resource in resources
        if resource.text(5) == "DOMAIN_KEY"
    ]
    return {info["domain"]: info["slot.recovery"] for info in infos}


def find_recovery_key(
    folders: list[Path],
    mbr: Path | None,
    domain: UUID,
    passphrases: list[bytes],
) -> Key:
    """Opens a domain's recovery key from the first copy of KEYS that can, or
    else by way of the MBR and RECORD."""

    def existing(kind: str, *patterns: str) -> list[Path]:
        return [
            path for folder in folders for path in objects(folder / kind, kind)
        ] + [
            path
            for pattern in patterns
            for folder in folders
            for path in sorted(folder.glob(pattern))
        ]

    def fail(problem: str) -> None:
        raise Invalid(problem)

    refusals: dict[tuple[str, str], Invalid] = {}
    for path in existing(
        "keys", "KEYS", "packs/KEYS", "KEYS.unread-*", "packs/KEYS.unread-*"
    ):
        with reported(path, warning):
            keys = checked_json(path.read_bytes().split(b"\n"), "holdfastKeys")
            slot = keys["recoveryKeys"].get(str(domain))
            ring = keys.get("keyring", "")
            if slot and (slot, ring) not in refusals:
                try:
                    return open_recovery_slot(
                        base64.b64decode(slot), ring, domain, passphrases
                    )
                except Invalid as refusal:  # a later file may have the secret
                    refusals[slot, ring] = refusal
    if refusals:
        raise next(iter(refusals.values()))
    if mbr is None:
        raise Invalid(
            f"no file KEYS has the recovery key of domain {domain}; name a"
            " node's mbr.json with --mbr"
        )
    with reported(mbr, fail):
        cluster_key, keyring = open_cluster_key(mbr.read_bytes(), passphrases)
    for path in existing("record", "RECORD", "RECORD.before"):
        sealed = None
        with reported(path, warning):
            slots = recovery_slots_in_record(path.read_bytes(), cluster_key)
            if str(domain) in slots:
                sealed = base64.b64decode(slots[str(domain)])
        if sealed is not None:
            return open_recovery_slot(sealed, keyring, domain, passphrases)
    raise Invalid(
        f"no file KEYS or RECORD has the recovery key of domain {domain}"
    )


# FRAMES.md: manifests


class Node:
    """A node with one of the expected bodies. `level` is the number of index
    nodes above it."""

    def __init__(
        self,
        frames: Frames,
        reference: Reference,
        expected: tuple[int, ...],
        level: int = 0,
    ) -> None:
        ids, plain = decrypt(frames, reference, NODE)
        message = Message(plain)
        require(
            message.number(1) == 2, f"unknown Node version {message.number(1)}"
        )
        keys, bodies = message.blob(2), [
            field for field in BODIES for _ in message.blobs.get(field, [])
        ]
        require(
            len(keys) == 32 * len(ids),
            "a node does not have one key per child",
        )
        require(
            len(bodies) == 1 and bodies[0] in expected,
            "a node has the wrong body",
        )
        self.omissions = message.repeated(8)
        self.children = [
            Reference(child, keys[32 * number:32 * number + 32])
            for number, child in enumerate(ids)
        ]
        self.body, self.is_index = Message(message.blob(bodies[0])), bodies[
            0
        ] in (DIRECTORY_INDEX, CONTENT_INDEX)
        self.parts = (
            [self.child(part.number(1)) for part in self.body.repeated(1)]
            if self.is_index
            else []
        )
        require(
            not self.is_index or level < 8, "more than 8 levels of index nodes"
        )
        require(
            any(self.body.blobs.get(1, [])) or not (self.is_index or level),
            "an index or one of its parts is empty",
        )

    def child(self, number: int) -> Reference:
        require(number < len(self.children), "a child number is out of range")
        return self.children[number]


class Entry:
    """An entry of a directory node, checked, with references in place of child
    numbers."""

    def __init__(self, fields: Message, node: Node) -> None:
        require(
            fields.number(2) in ENTRY_TYPES,
            f"unknown entry type {fields.number(2)}",
        )
        self.name, self.type, self.mode = (
            fields.blob(1),
            ENTRY_TYPES[fields.number(2)],
            fields.number(3) & 0o7777,
        )
        self.uid, self.gid, self.mtime = (
            fields.number(4),
            fields.number(5),
            fields.signed(8) * 10**9 + fields.number(9),
        )
        self.size, self.link_target, self.offset = (
            fields.number(10),
            fields.blob(11),
            fields.number(13),
        )
        self.xattrs = [
            (xattr.blob(1), xattr.blob(2)) for xattr in fields.repeated(12)
        ]
        self.content = [node.child(number) for number in fields.packed(14)]
        self.subtree = (
            node.child(fields.number(15)) if 15 in fields.numbers else None
        )
        self.hardlink, self.device, self.holes = (
            fields.number(17),
            fields.number(18),
            list(fields.packed(20)),
        )
        self.flags = (
            fields.number(19) & CHATTR_FLAGS
            if self.type in (stat.S_IFREG, stat.S_IFDIR)
            else 0
        )
        if self.type != stat.S_IFREG:
            require(
                not self.content and not self.size,
                "an entry that is no file has content or a size",
            )
            require(
                (self.subtree is not None) == (self.type == stat.S_IFDIR),
                "a directory has no subtree, or a special file has one",
            )
        require(
            self.type == stat.S_IFLNK or not self.link_target,
            "an entry that is no link has a link target",
        )
        # Only the data before the first hole may be empty.
        require(
            len(self.holes) % 2 == 0
            and len(self.holes) <= 2 * 65_536
            and all(self.holes[1:])
            and sum(self.holes) <= self.size,
            "invalid holes",
        )


def valid_name(name: bytes) -> bool:
    return (
        name not in (b"", b".", b"..")
        and b"/" not in name
        and b"\0" not in name
    )


def root_entry(frames: Frames, root: Reference) -> Entry:
    node = Node(frames, root, (DIRECTORY,))
    entries = [Entry(fields, node) for fields in node.body.repeated(1)]
    require(
        len(entries) == 1
        and not entries[0].name
        and entries[0].type in (stat.S_IFREG, stat.S_IFDIR),
        "invalid root node",
    )
    for omitted in node.omissions:
        path = os.fsdecode(omitted.blob(1))
        warning(f"the backup is incomplete at ./{path}: {omitted.text(2)}")
    return entries[0]


def directory_entries(
    frames: Frames, subtree: Reference, path: Path
) -> Iterator[Entry]:
    """Yields a directory's entries. A part that is missing or invalid is
    reported, and the others are still read."""
    pending, seen, last_name = [(subtree, 0)], set(), b""
    while pending:
        reference, level = pending.pop()
        require(
            reference.id not in seen, "a part of the directory occurs twice"
        )  # limits the work on repeated bad parts
        seen.add(reference.id)
        with reported(f"{path}: entries are not restored"):
            node = Node(frames, reference, (DIRECTORY, DIRECTORY_INDEX), level)
            pending += [(part, level + 1) for part in reversed(node.parts)]
            entries = (
                []
                if node.is_index
                else [Entry(fields, node) for fields in node.body.repeated(1)]
            )
            for entry in entries:
                require(valid_name(entry.name), f"invalid name {entry.name!r}")
                require(entry.name > last_name, "names do not ascend")
                last_name = entry.name
            yield from entries


def content_chunks(
    frames: Frames, subtree: Reference, level: int = 0
) -> Iterator[Reference]:
    node = Node(frames, subtree, (CONTENT, CONTENT_INDEX), level)
    for part in node.parts:
        yield from content_chunks(frames, part, level + 1)
    if not node.is_index:
        yield from map(node.child, node.body.packed(1))


def file_data(frames: Frames, entry: Entry) -> Iterator[bytes]:
    """Yields a file's data without its holes, one chunk at a time."""
    references = (
        content_chunks(frames, entry.subtree)
        if entry.subtree
        else iter(entry.content)
    )
    first_two, remaining = list(islice(references, 2)), entry.size - sum(
        entry.holes[1::2]
    )
    for reference in chain(first_two, references):
        _, chunk = decrypt(frames, reference, DATA)
        if len(first_two) == 1:
            chunk = chunk[entry.offset:entry.offset + remaining]
        else:
            require(
                chunk and not entry.offset,
                "a file of several chunks has an empty chunk or an offset",
            )
        remaining -= len(chunk)
        require(remaining >= 0, "the chunks are longer than the file")
        yield chunk
    require(remaining == 0, "the chunks are shorter than the file")


# Restoring


def write_content(frames: Frames, entry: Entry, file: BinaryIO) -> None:
    pairs, no_more_holes = zip(entry.holes[::2], entry.holes[1::2]), (
        entry.size + 1,
        0,
    )
    before_hole, hole = next(pairs, no_more_holes)
    for data in map(memoryview, file_data(frames, entry)):
        while len(data) >= before_hole:
            file.write(data[:before_hole])
            file.seek(hole, os.SEEK_CUR)
            data = data[before_hole:]
            before_hole, hole = next(pairs, no_more_holes)
        file.write(data)
        before_hole -= len(data)
    file.truncate(entry.size)


def create(frames: Frames, entry: Entry, path: Path) -> None:
    """Every call here fails if the name exists, so none follows a restored
    link."""
    if entry.type == stat.S_IFDIR:
        path.mkdir(0o700)
        with suppress(
            OSError
        ):  # entries must not inherit an ACL from above the target
            os.removexattr(path, "system.posix_acl_default")
    elif entry.type == stat.S_IFLNK:
        os.symlink(entry.link_target, path)
    elif entry.type != stat.S_IFREG:
        os.mknod(path, entry.type | 0o600, entry.device)
    else:
        file = path.open("xb")
        try:
            with file:
                write_content(frames, entry, file)
        except BaseException:
            path.unlink()  # an incomplete file must not look restored
            raise


def set_attributes(entry: Entry, path: Path) -> None:
    if (
        os.geteuid() == 0
    ):  # first, because chown clears setuid and file capabilities
        with reported(f"{path}: owner", warning):
            os.chown(path, entry.uid, entry.gid, follow_symlinks=False)
    for name, value in reversed(
        entry.xattrs
    ):  # user.* before an ACL, which may remove the right to write
        if name == b"holdfast.acl_names":  # this reader keeps the numbers
            continue
        with reported(f"{path}: attribute {os.fsdecode(name)}", warning):
            os.setxattr(path, name, value, follow_symlinks=False)
    with reported(f"{path}: mode", warning):
        info = path.lstat()
        # With another owner, setuid and setgid would grant that owner's
        # rights.
        unsafe = (
            entry.mode & 0o6000
            if entry.type == stat.S_IFREG
            and (info.st_uid, info.st_gid) != (entry.uid, entry.gid)
            else 0
        )
        if entry.type != stat.S_IFLNK:
            path.chmod(entry.mode & ~unsafe)
        require(
            not unsafe,
            "setuid and setgid are left out, because the owner differs",
        )
    with reported(f"{path}: modification time", warning):
        os.utime(path, ns=(entry.mtime, entry.mtime), follow_symlinks=False)
        require(
            abs(path.lstat().st_mtime_ns - entry.mtime) < 2 * 10**9,
            "out of the file system's range",
        )
    if entry.flags:  # last, because `immutable` forbids all other changes
        with reported(f"{path}: chattr flags", warning):
            set_flags(path, entry.flags)


def set_flags(path: Path, flags: int) -> None:
    descriptor = os.open(path, os.O_RDONLY | os.O_NOFOLLOW)
    try:
        (current,) = struct.unpack(
            "I", fcntl.ioctl(descriptor, FS_IOC_GETFLAGS, bytes(4))
        )
        fcntl.ioctl(
            descriptor, FS_IOC_SETFLAGS, struct.pack("I", current | flags)
        )
    finally:
        os.close(descriptor)


def restore_tree(frames: Frames, top: Entry, target: Path) -> None:
    first_names: dict[tuple[int, int], Path] = {}
    deferred: list[tuple[Entry, Path]] = (
        []
    )  # a directory's mode or a file's flags could forbid a later hard link

    def restore(entry: Entry, path: Path) -> None:
        inode = entry.hardlink, entry.type
        if inode in first_names:
            with reported(
                f"{path}: restored as a copy instead of a hard link", warning
            ):
                return os.link(first_names[inode], path, follow_symlinks=False)
        create(frames, entry, path)
        if entry.type == stat.S_IFDIR or entry.flags:
            deferred.append((entry, path))
        else:
            set_attributes(entry, path)
        if entry.type == stat.S_IFDIR and entry.subtree:
            for child in directory_entries(frames, entry.subtree, path):
                child_path = path / os.fsdecode(child.name)
                with reported(f"{child_path}: not restored"):
                    restore(child, child_path)
        elif entry.hardlink:
            first_names[inode] = path

    with reported(f"{target}: not restored"):
        restore(top, target)
    for entry, path in reversed(
        deferred
    ):  # the target last: it stays closed to other users until then
        set_attributes(entry, path)


# Commands


def list_backups(folders: list[Path]) -> None:
    for piece in backups(Frames(folders), error).values():
        with reported(f"backup {piece.id}"):
            body = piece.body
            time = datetime(1970, 1, 1) + timedelta(
                microseconds=body.signed(12)
            )
            print(
                piece.id,
                f"{time:%Y-%m-%dT%H:%M:%SZ}",
                *map(
                    printable,
                    [
                        body.text(9),
                        str(body.number(14)),
                        body.text(7),
                        body.text(8),
                    ],
                ),
                sep="\t",
            )


def restore_backup(
    folders: list[Path],
    mbr: Path | None,
    passphrase_file: str,
    backup: str,
    target: Path,
) -> None:
    require(
        not os.path.lexists(target),
        f"{target}: exists already; name a new folder",
    )
    require(
        not any(
            Path(os.path.realpath(target)).is_relative_to(
                os.path.realpath(folder)
            )
            for folder in folders
        ),
        f"{target}: is inside the store",
    )
    passphrases, frames = [read_passphrase(passphrase_file)], Frames(folders)
    piece = next(
        (
            piece
            for piece in backups(frames, warning).values()
            if str(piece.id) == backup.lower()
        ),
        None,
    )
    if piece is None:
        raise Invalid(f"there is no backup {backup}; `list` shows the ids")
    domain = piece.frame.domain
    recovery_key = find_recovery_key(folders, mbr, domain, passphrases)
    top = root_entry(frames, open_root(piece, recovery_key))
    if os.geteuid() != 0:
        warning("owners are not restored, because only root can set them")
    if (
        top.type == stat.S_IFREG
    ):  # the root entry has no name, so use the source's
        name = os.path.basename(piece.body.blob(8))
        target.mkdir(0o700)
        target /= os.fsdecode(name) if valid_name(name) else "file"
    restore_tree(frames, top, target)


def main() -> int:
    parser = argparse.ArgumentParser(
        usage=(
            "%(prog)s [OPTIONS] list STORE\n       %(prog)s [OPTIONS] restore"
            " STORE PASSPHRASE-FILE ID TARGET"
        ),
        description=__doc__,
        epilog=EXAMPLES,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        exit_on_error=False,
    )
    parser.add_argument("words", nargs="*", help=argparse.SUPPRESS)
    parser.add_argument(
        "--mbr",
        type=Path,
        metavar="FILE",
        help=(
            "a node's mbr.json, to restore from a store without the file KEYS"
        ),
    )
    parser.add_argument(
        "--also",
        type=Path,
        metavar="STORE",
        action="append",
        default=[],
        help="a further pool member, or the other site's store; repeatable",
    )
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    sys.setrecursionlimit(5000)  # a path of 4,095 bytes has up to 2,048 levels
    with reported(None):
        try:
            options, unknown = parser.parse_known_intermixed_args()
        except argparse.ArgumentError as problem:
            raise Invalid(f"{problem}; see --help") from None
        require(
            not unknown, f"unknown option in `{' '.join(unknown)}`; see --help"
        )
        match options.words:
            case ["list", store]:
                list_backups([Path(store), *options.also])
            case ["restore", store, passphrase_file, backup, target]:
                restore_backup(
                    [Path(store), *options.also],
                    options.mbr,
                    passphrase_file,
                    backup,
                    Path(target),
                )
            case _:
                error(
                    "expected `list STORE` or `restore STORE PASSPHRASE-FILE"
                    " ID TARGET`; see --help"
                )
    return exit_code


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit("error: interrupted")
