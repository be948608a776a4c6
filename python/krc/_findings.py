"""What krc has noticed, and whether anything is missing.  See docs/reference/findings.md."""
import ctypes
import itertools
from collections.abc import Iterator
from dataclasses import dataclass

from . import _native, errors
from ._freeing import when_freed
from ._native import FindingSeverity as FindingSeverity
from ._native import Outcome as Outcome
from ._native import lib


@dataclass(frozen=True, kw_only=True)
class Finding:
    """None: a field does not apply."""
    name: str  # of its kind, such as "file-missing"
    severity: FindingSeverity
    message: str
    topic: str | None
    partition: int | None
    from_offset: int | None
    to_offset: int | None  # the first that is not affected
    file: str | None
    group: str | None


def finding_of(row: _native.Finding) -> Finding:
    def text(value: bytes | None) -> str | None:
        return None if value is None else value.decode(errors="replace")

    def number(value: int) -> int | None:
        return None if value < 0 else value
    return Finding(name=row.name.decode(), severity=FindingSeverity(row.severity),
                   message=row.message.decode(errors="replace"), topic=text(row.topic),
                   partition=number(row.partition), from_offset=number(getattr(row, "from")),
                   to_offset=number(row.to), file=text(row.file), group=text(row.group))


class Findings:
    """Pass it as `findings` to consumers, replays, backups, Admin and the functions for archives.

    It keeps the first 10,000 findings of each kind, and counts all.  Any thread may read it.
    A call that fails raises its exception as usual, and adds a finding.
    """

    def __init__(self) -> None:
        self._pointer = ctypes.c_void_p(lib.krc_findings_new())
        if not self._pointer:
            raise errors.NoMemoryError("out of memory")
        when_freed(self._pointer, lib.krc_findings_free, self._pointer.value)

    def __iter__(self) -> Iterator[Finding]:
        rows = (lib.krc_finding_at(self._pointer, i) for i in itertools.count())
        return (finding_of(row.contents) for row in itertools.takewhile(bool, rows))

    def __repr__(self) -> str:
        return f"<krc.Findings {self.verdict().name} {sorted({one.name for one in self})}>"

    def count(self, name: str) -> int:
        """How many there are of a kind."""
        count: int = lib.krc_findings_count_of(self._pointer, name.encode())
        if count < 0:
            raise errors.InvalidError(f"{name!r} is not a kind of finding: see `krc help findings`")
        return count

    def verdict(self, *, strict: bool = False) -> Outcome:
        """The worst finding decides.  With `strict`, what is unproven counts as incomplete."""
        return Outcome(lib.krc_findings_verdict(self._pointer, bool(strict)))
