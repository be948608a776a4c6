"""Logs for tests without a broker.  A consumer reads them with the property "log.dirs"."""

import functools
import os
import re
import struct
import time
from base64 import urlsafe_b64encode
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any, NamedTuple

from . import errors
from ._calls import integer, whole

__all__ = ["write_log"]

BATCH_BYTES = 16384  # as a producer's batch.size
FIELDS = ("key", "value", "headers", "timestamp_ms")
SEGMENT = f"{0:020}.log"

# Base offset, length, leader epoch, magic, CRC; then attributes, last offset delta, first and
# largest timestamp, producer id, producer epoch, sequence, and the number of records.
PREFIX, HEADER = struct.Struct(">qiibI"), struct.Struct(">hiqqqhii")
UNCOUNTED = 12  # bytes of PREFIX that its length leaves out


class Encoded(NamedTuple):
    timestamp_ms: int
    fields: bytes


def varint(number: int) -> bytes:
    rest, encoded = number << 1 ^ number >> 63, bytearray()
    while rest > 0x7F:
        encoded.append(rest & 0x7F | 0x80)
        rest >>= 7
    return bytes([*encoded, rest])


def sized(data: object, what: str) -> bytes:
    if data is None:
        return varint(-1)
    if not isinstance(data, (str, bytes, bytearray, memoryview)):
        raise TypeError(f"{what} must be bytes, a str or None, not {type(data).__name__}")
    encoded = data.encode() if isinstance(data, str) else bytes(data)
    return varint(len(encoded)) + encoded


def encode(record: object, where: str, now_ms: int) -> Encoded:
    fields: Mapping[str, Any] = record if isinstance(record, Mapping) else {"value": record}
    for name in fields.keys() - set(FIELDS):
        raise errors.InvalidError(
            f"{where} has the field {name!r}, but a dict has only "
            f"{', '.join(FIELDS)}: to write JSON, pass json.dumps(record)"
        )
    given = fields.get("headers") or ()
    headers = list(given.items() if isinstance(given, Mapping) else given)
    parts = [sized(fields.get(name), f"the {name} of {where}") for name in ("key", "value")]
    parts.append(varint(len(headers)))
    for header in headers:
        match header:
            case (str() | bytes()) as key, value:
                parts += sized(key, where), sized(value, f"the header {key!r} of {where}")
            case _:
                raise TypeError(
                    f"the headers of {where} must be a dict, or pairs of name and value"
                )
    timestamp = now_ms if fields.get("timestamp_ms") is None else fields["timestamp_ms"]
    if (timestamp := integer(whole(timestamp, f"timestamp_ms of {where}"))) < 0:
        raise errors.InvalidError(f"timestamp_ms of {where} must be 0 or greater")
    return Encoded(timestamp, b"".join(parts))


@functools.cache
def crc_table() -> list[int]:
    table = list(range(256))
    for _ in range(8):
        table = [crc >> 1 ^ 0x82F63B78 * (crc & 1) for crc in table]
    return table


def crc32c(data: bytes) -> int:
    table, crc = crc_table(), 0xFFFFFFFF
    for byte in data:
        crc = table[crc & 0xFF ^ byte] ^ crc >> 8
    return crc ^ 0xFFFFFFFF


def batch_of(records: list[Encoded], offset: int) -> bytes:
    first, count = records[0].timestamp_ms, len(records)
    bodies = (
        b"\0" + varint(record.timestamp_ms - first) + varint(i) + record.fields
        for i, record in enumerate(records)
    )
    rest = HEADER.pack(0, count - 1, first, max(records).timestamp_ms, -1, -1, -1, count)
    rest += b"".join(varint(len(body)) + body for body in bodies)
    return PREFIX.pack(offset, PREFIX.size - UNCOUNTED + len(rest), 0, 2, crc32c(rest)) + rest


def batches_of(records: list[Encoded], offset: int) -> Iterator[bytes]:
    first = size = 0
    for count, record in enumerate(records, 1):
        if (size := size + len(record.fields)) >= BATCH_BYTES or count == len(records):
            yield batch_of(records[first:count], offset + first)
            first, size = count, 0


def end_of(folder: Path) -> int:
    """It must never append to a broker's log, or to an archive."""
    data = (folder / SEGMENT).read_bytes() if (folder / SEGMENT).exists() else b""
    at = end = 0
    while at + PREFIX.size + HEADER.size <= len(data):
        offset, length, *_ = PREFIX.unpack_from(data, at)
        end = offset + HEADER.unpack_from(data, at + PREFIX.size)[1] + 1
        at += UNCOUNTED + max(length, 0)
    names = {path.name for path in folder.glob("*")}
    if at != len(data) or names not in (set(), {SEGMENT, "partition.metadata"}):
        raise errors.StateError(
            f"{folder} has files that write_log has not written: use another directory"
        )
    return end


def metadata_of(directory: Path, topic: str) -> str:
    """All partitions of a topic have its id."""
    for sibling in directory.glob(f"{topic}-*/partition.metadata"):
        if sibling.parent.name.rpartition("-")[0] == topic:
            return sibling.read_text()
    return f"version: 0\ntopic_id: {urlsafe_b64encode(os.urandom(16)).decode().rstrip('=')}"


def write_log(
    directory: str | os.PathLike[str],
    topic: str,
    records: Iterable[bytes | str | Mapping[str, Any] | None],
    partition: int = 0,
) -> None:
    """Appends records to a partition in `directory`, and creates both if need be.

    A record is its value, or a dict with any of "key", "value", "headers" and "timestamp_ms" (by
    default, now).  A str is written as UTF-8.  Write before you open the consumer.
    """
    if not re.fullmatch(r"[A-Za-z0-9._-]{1,249}", topic) or topic in (".", ".."):
        raise errors.InvalidError(f"{topic!r} is not a topic name: use letters, digits, . _ and -")
    if integer(whole(partition, "a partition"), 32) < 0:
        raise errors.InvalidError(f"a partition must be 0 or greater, not {partition}")
    if isinstance(records, (str, bytes, Mapping)):
        raise TypeError("pass a list of records, not a single one")
    now_ms = time.time_ns() // 1_000_000
    encoded = [encode(record, f"record {i}", now_ms) for i, record in enumerate(records)]
    folder = Path(directory, f"{topic}-{partition}")
    data = b"".join(batches_of(encoded, end_of(folder)))
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "partition.metadata").write_text(metadata_of(folder.parent, topic))
    with (folder / SEGMENT).open("ab") as segment:
        segment.write(data)
