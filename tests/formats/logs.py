"""Writes log directories, and runs krc."""
import os
import struct
import subprocess
from collections import namedtuple
from pathlib import Path

from crc32c import crc32c

KRC = os.path.abspath(os.environ.get("KRC", "build/release/krc"))
FIXTURES = Path("tests/data/fixtures")
TIME = 1_700_000_000_000
Record = namedtuple("Record", "value key timestamp headers", defaults=(None, TIME, ()))


def krc(*arguments, status=0, **options):
    run = subprocess.run([KRC, *map(str, arguments)], capture_output=True, **options)
    assert run.returncode == status, run.stderr.decode()
    return run


def zigzag(number):
    number, out = number << 1 ^ number >> 63, bytearray()
    while number >= 0x80:
        out.append(number & 0x7F | 0x80)
        number >>= 7
    return bytes(out) + bytes([number])


def sized(data):
    return zigzag(-1) if data is None else zigzag(len(data)) + data


def batch(offset, records):
    first = records[0].timestamp
    body = b"".join(
        sized(b"\0" + zigzag(r.timestamp - first) + zigzag(i) + sized(r.key) + sized(r.value) +
              zigzag(len(r.headers)) + b"".join(sized(k) + sized(v) for k, v in r.headers))
        for i, r in enumerate(records))
    checked = struct.pack(">hiqqqhii", 0, len(records) - 1, first,
                          max(r.timestamp for r in records), -1, -1, -1, len(records)) + body
    return struct.pack(">qiibI", offset, len(checked) + 9, 3, 2, crc32c(checked)) + checked


def write_log(directory, records, name="t-0", per_batch=50):
    (directory / name).mkdir(parents=True, exist_ok=True)
    with open(directory / name / f"{0:020}.log", "wb") as log:
        for at in range(0, len(records), per_batch):
            log.write(batch(at, records[at:at + per_batch]))
    return directory


def contents(directory):
    """All files but the store and the lock."""
    return {str(path.relative_to(directory)): path.read_bytes() for path in directory.rglob("*")
            if path.is_file() and not path.name.startswith("krc.")}
