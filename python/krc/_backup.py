"""Backs up a cluster, says whether the backup is healthy, and repairs it."""

import ctypes
import threading
from collections.abc import Callable, Iterable
from typing import Any, Literal, Self

from . import _admin_native as native
from . import _native
from ._admin_calls import Options, Selection, row_of
from ._admin_native import lib
from ._admin_types import BackupStatus
from ._calls import Config, Path, Properties, exception_of, text, values_of
from ._findings import Findings
from ._stats import Stats
from ._types import Progress


class Watch:
    """Interrupts a call when `stop` returns true, or when one of its callbacks has raised."""

    def __init__(self, config: Config, stop: Callable[[], bool]) -> None:
        self.config, self.stop = config, stop
        self.raised: BaseException | None = None
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.run, name="krc")

    def guard(self, callback: Callable[..., object], *arguments: object) -> bool:
        try:
            return bool(callback(*arguments))
        except BaseException as error:  # noqa: BLE001 (it is raised by the call)
            self.raised = self.raised or error
            return True

    def run(self) -> None:
        while not self.ended.wait(0.05):
            if self.raised is not None or self.guard(self.stop):
                self.config.interrupt()
                return

    def __enter__(self) -> Self:
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.ended.set()
        self.thread.join()
        if self.raised is not None:
            raise self.raised


def names_of(topics: str | Iterable[str]) -> list[str]:
    return [topics] if isinstance(topics, str) else [*topics]


def call_with_findings(
    config: Config, findings: Findings | None, function: Callable[..., int], *arguments: object
) -> int:
    """For a function that has added the causes of its error to the findings."""

    code = 0

    def call(error: _native.Error) -> int:
        nonlocal code
        code = function(config.pointer, *arguments, error)
        if code < 0 and findings is not None and findings.verdict(strict=True):
            raise exception_of(error)
        return code

    config.long_call(call)
    return code


def run_backup(
    properties: Properties,
    *,
    to: Path,
    topic: str | Iterable[str] = (),
    exclude: str | Iterable[str] = (),
    keep_ms: int | None = None,
    full_every_ms: int | None = None,
    compress: Literal["zstd", "none"] | None = None,
    jobs: int = 1,
    follow: bool = False,
    join: bool = False,
    config_file: Path | None = None,
    stop: Callable[[], bool] = lambda: False,
    on_progress: Callable[[Progress], object] = lambda _: None,
    stats: Stats | None = None,
    findings: Findings | None = None,
) -> None:
    """Saves topics, groups, settings and a restore point, as `krc backup` does.

    `to` is a directory or "s3://BUCKET/PREFIX".  With `follow`, it continues until `stop` returns
    true.  krc_run_backup describes the other options, and the causes of IncompleteError.
    """
    config = Config(properties, config_file, stats._pointer if stats else None, findings)
    options = Options(
        topic=names_of(topic),
        exclude=names_of(exclude),
        keep_ms=keep_ms,
        full_every_ms=full_every_ms,
        compress=compress,
        jobs=jobs,
        follow=follow,
        join=join,
    )
    with Watch(config, stop) as watch:

        def report(_: object, progress: Any) -> None:
            watch.guard(on_progress, Progress(*values_of(progress.contents.read.contents)))

        callback = native.ProgressFn(report)
        lib.krc_options_set_progress(options, callback, None)
        call_with_findings(config, findings, lib.krc_run_backup, text(to), options)


def check_backup(
    archive: Path,
    partitions: Selection | None = None,
    *,
    max_age_ms: int | None = None,
    properties: Properties | None = None,
    config_file: Path | None = None,
    findings: Findings | None = None,
) -> BackupStatus:
    """Whether a backup is healthy, as `krc status` says it.  The result is true if it is.

    With `max_age_ms`, a run must have confirmed the newest point within that time.  The other
    arguments are those of list_files().
    """
    config = Config(properties or {}, config_file, None, findings)
    options = Options(max_age_ms=max_age_ms).select(partitions)
    found = ctypes.POINTER(native.BackupStatus)()
    try:
        config.long_call(lib.krc_check_backup, config.pointer, text(archive), options, found)
        return row_of(BackupStatus, found.contents)
    finally:
        lib.krc_backup_status_free(found)


def repair(
    archive: Path,
    partitions: Selection | None = None,
    *,
    execute: bool = False,
    properties: Properties | None = None,
    config_file: Path | None = None,
    findings: Findings | None = None,
) -> int:
    """Repairs a backup, as `krc repair` does; without `execute`, it only plans that.

    It returns the number of steps.  krc_repair describes the findings and the errors.
    """
    config = Config(properties or {}, config_file, None, findings)
    options = Options(dry_run=not execute).select(partitions)
    return call_with_findings(config, findings, lib.krc_repair, text(archive), options)
