"""Writes log directories, and runs krc.  Its checksums are not computed by krc's code."""
import contextlib
import functools
import lzma
import os
import struct
import subprocess
import termios
from collections import namedtuple
from pathlib import Path

KRC = os.path.abspath(os.environ.get("KRC", "build/release/krc"))
BUILD = Path(os.environ.get("BUILD", Path(KRC).parent))
FIXTURES = Path("tests/data/fixtures")
TIME = 1_700_000_000_000
TRANSACTIONAL, CONTROL = 0x10, 0x20
Record = namedtuple("Record", "value key timestamp headers", defaults=(None, TIME, ()))


def krc(*arguments, status=0, timeout=600, **options):
    """With the status None, any will do.  The timeout only ends a run that hangs."""
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    run = subprocess.run([KRC, *map(str, arguments)], timeout=timeout, **pipes | options)
    assert status in (None, run.returncode), f"{arguments}\n{os.fsdecode(run.stderr)}"
    return run


def krc_on_terminal(*arguments, size=None, **options):
    """Returns all that the terminal shows.  `size` is its number of rows and of columns."""
    screen, terminal = os.openpty()
    if size:
        termios.tcsetwinsize(terminal, size)
    options = {"stdout": terminal, "stderr": terminal} | options
    with subprocess.Popen([KRC, *map(str, arguments)], **options), open(screen, "rb") as shown:
        os.close(terminal)
        text = b""
        # A terminal passes its output on in pieces, and reports an error after the last one.
        with contextlib.suppress(OSError):
            while more := shown.read1():
                text += more
    return text.decode()


try:
    from crc32c import crc32c  # the suites with large logs have this one
except ImportError:
    def crc32c(data):
        crc = 0xFFFFFFFF
        for byte in data:
            crc = crc_of_byte((crc ^ byte) & 255) ^ crc >> 8
        return crc ^ 0xFFFFFFFF


@functools.cache
def crc_of_byte(crc):
    for _ in range(8):
        crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    return crc


def crc64(data):
    """In an .xz file, a block's check is before the index, whose size the footer has."""
    packed = lzma.compress(data, check=lzma.CHECK_CRC64, preset=0)
    index = len(packed) - 12 - 4 * (int.from_bytes(packed[-8:-4], "little") + 1)
    return packed[index - 8 : index][::-1].hex() if data else "0" * 16


def zigzag(number):
    number, out = number << 1 ^ number >> 63, bytearray()
    while number >= 0x80:
        out.append(number & 0x7F | 0x80)
        number >>= 7
    return bytes(out) + bytes([number])


def sized(data):
    return zigzag(-1) if data is None else zigzag(len(data)) + data


def batch(offset, records, attributes=0, producer=(-1, -1, -1), leader_epoch=3):
    """`producer`: its id, its epoch, and the first sequence number."""
    first = records[0].timestamp
    body = b"".join(
        sized(b"\0" + zigzag(r.timestamp - first) + zigzag(i) + sized(r.key) + sized(r.value) +
              zigzag(len(r.headers)) + b"".join(sized(k) + sized(v) for k, v in r.headers))
        for i, r in enumerate(records))
    checked = struct.pack(">hiqqqhii", attributes, len(records) - 1, first,
                          max(r.timestamp for r in records), *producer, len(records)) + body
    return struct.pack(">qiibI", offset, len(checked) + 9, leader_epoch, 2,
                       crc32c(checked)) + checked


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
