"""python -m krc: replaces this process with the command krc."""
import contextlib
import os
import signal
import sys
from pathlib import Path


def undo_python_startup() -> None:
    """The command would inherit two ignored signals, and the UTF-8 locale that Python sets in
    place of the C locale."""
    for number in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(number, signal.SIG_DFL)
    with contextlib.suppress(OSError):  # without /proc, Python's locale stays
        original = Path("/proc/self/environ").read_bytes().split(b"\0")
        os.environb.pop(b"LC_CTYPE", None)
        for entry in original:
            name, _, value = entry.partition(b"=")
            if name == b"LC_CTYPE":
                os.environb[name] = value


if __name__ == "__main__":
    undo_python_startup()
    os.execv(Path(__file__).with_name("_command"), ["krc", *sys.argv[1:]])
