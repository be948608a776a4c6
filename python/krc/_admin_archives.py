"""Lists, verifies and prunes archives."""
from collections.abc import Iterable

from ._admin_calls import Object, Options, Selection, each, paths_of, row_of
from ._admin_lists import Rows
from ._admin_native import lib
from ._admin_types import ArchiveFile, Presence, Pruned, RestorePoint, Verified
from ._calls import Config, Path, Properties, converted, integer, log, text
from ._findings import Finding, Findings, finding_of


class ArchiveFiles(Rows[ArchiveFile]):
    """The files of an archive, sorted by topic, partition, history and first offset."""
    findings: tuple[Finding, ...]  # why the list may lack files; they are also logged

    def __init__(self, found: Object) -> None:
        self._rows = tuple(row_of(ArchiveFile, one, presence=Presence(one.presence))
                           for one in each(lib.krc_archive_file_at, found))
        self.findings = tuple(map(finding_of, each(lib.krc_archive_file_finding_at, found)))
        for finding in self.findings:
            log.warning("%s", finding.message)


def list_files(archive: Path, partitions: Selection | None = None, *,
               properties: Properties | None = None,
               config_file: Path | None = None, shipped: bool = False,
               findings: Findings | None = None) -> ArchiveFiles:
    """What a replay has committed to a directory or "s3://BUCKET/PREFIX", as `krc files` lists it.

    `partitions` are topics, or pairs of topic and partition; by default all.  The properties that
    matter are "s3.*", and "archive.store.file" if the replay kept its store elsewhere.
    A missing file is added to `findings`, unless it is finished and `shipped` is true.
    """
    config = Config(properties or {}, config_file, None, findings)
    config.long_call(lib.krc_list_files, config.pointer, text(archive),
                     Options(shipped=shipped).select(partitions),
                     found := Object(lib.krc_archive_file_list_free))
    return ArchiveFiles(found)


def list_points(archive: Path, partitions: Selection | None = None, *,
                properties: Properties | None = None,
                config_file: Path | None = None,
                findings: Findings | None = None) -> tuple[RestorePoint, ...]:
    """The restore points that cover `partitions`, oldest first, as `krc points` lists them."""
    config = Config(properties or {}, config_file, None, findings)
    found = Object(lib.krc_restore_point_list_free)
    config.long_call(lib.krc_list_points, config.pointer, text(archive),
                     Options().select(partitions), found)
    return tuple(row_of(RestorePoint, one) for one in each(lib.krc_restore_point_at, found))


class Pruning(Rows[Pruned]):
    """The result of prune(), sorted by topic, partition and history."""
    points: int  # restore points that expire
    findings: tuple[Finding, ...]  # what is spared, and groups that are behind; also logged

    def __init__(self, found: Object) -> None:
        self._rows = tuple(row_of(Pruned, one) for one in each(lib.krc_pruning_at, found))
        self.points = lib.krc_pruning_points(found)
        self.findings = tuple(map(finding_of, each(lib.krc_pruning_finding_at, found)))
        for finding in self.findings:
            log.warning("%s", finding.message)


def prune(archive: Path, partitions: Selection | None = None, *, before_ms: int | None = None,
          keep_ms: int | None = None, execute: bool = False, missing_only: bool = False,
          force: bool = False, not_compacted: bool = False, ignore_points: bool = False,
          properties: Properties | None = None, config_file: Path | None = None,
          findings: Findings | None = None) -> Pruning:
    """Expires the finished files whose records are all older, as `krc prune` does.

    With `keep_ms` in place of `before_ms`, it expires by restore points.  Without `execute`, it
    only plans.  The other arguments are that command's, and list_files()'s.
    """
    if (before_ms is None) == (keep_ms is None):
        raise TypeError("prune() needs either before_ms or keep_ms")
    config = Config(properties or {}, config_file, None, findings)
    options = Options(dry_run=not execute, missing_only=missing_only, force=force, keep_ms=keep_ms,
                      not_compacted=not_compacted, ignore_points=ignore_points)
    config.long_call(lib.krc_prune, config.pointer, text(archive), integer(before_ms or 0),
                     options.select(partitions), found := Object(lib.krc_pruning_free))
    return Pruning(found)


class Verification:
    """The result of verify_archive().  It is true if the archive is sound."""
    partitions: tuple[Verified, ...]  # sorted by topic, partition and history
    findings: tuple[Finding, ...]  # FAILED: damaged; INCOMPLETE: missing; UNPROVEN: may be missing
    is_sound: bool  # no finding is incomplete or failed, or, with the property "strict", unproven

    def __init__(self, found: Object) -> None:
        self.partitions = tuple(row_of(Verified, one, account=converted(one.account))
                                for one in each(lib.krc_verification_at, found))
        self.findings = tuple(map(finding_of, each(lib.krc_verification_finding_at, found)))
        self.is_sound = lib.krc_verification_is_sound(found)

    def __bool__(self) -> bool:
        return self.is_sound

    def __repr__(self) -> str:
        return f"<krc.Verification is_sound={self.is_sound} findings={list(self.findings)}>"


def verify_archive(archive: Path, partitions: Selection | None = None, *,
                   log_dir: Path | Iterable[Path] = (), properties: Properties | None = None,
                   config_file: Path | None = None,
                   findings: Findings | None = None, save_result: bool = False,
                   jobs: int = 1) -> Verification:
    """Checks all files and saved groups against the archive's manifest, as `krc verify` does.

    A damaged or missing file raises no exception: check the result.  `log_dir` names places to
    which finished files were moved.  `save_result` stores the damage in the backup, so that
    check_backup() reports it until a repair.  `jobs` is the number of threads; with -1, krc chooses
    it.  The other arguments are those of list_files().
    """
    config = Config(properties or {}, config_file, None, findings)
    options = Options(log_dir=paths_of(log_dir), save_result=save_result, jobs=jobs)
    config.long_call(lib.krc_verify_archive, config.pointer, text(archive),
                     options.select(partitions),
                     found := Object(lib.krc_verification_free))
    return Verification(found)
