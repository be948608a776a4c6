"""Admin, and its plans."""
import datetime
from collections.abc import Callable, Iterable, Mapping
from typing import Any, Self

from . import _admin_native as native
from . import errors
from ._admin_calls import (Object, Options, Selection, change_of, comparison_of, each, encoded,
                           groups_of, lag_of, path_of, paths_of, progress_of, row_of)
from ._admin_lists import (AnyOffsets, Offsets, Rows, Transactions, Translation, commit_options,
                           list_of, new_list)
from ._admin_native import lib
from ._admin_types import AdminProgress, Change, Committed, Comparison, Group, Lag, Restored
from ._calls import Config, Path, Properties, call, integer, partition_of, shown, whole
from ._findings import Finding, Findings, finding_of
from ._handle import Handle, exclusive
from ._types import EARLIEST, LATEST, STORED

OnProgress = Callable[[AdminProgress], object]

EPOCH = datetime.datetime.fromtimestamp(0, datetime.timezone.utc)
TARGETS = {EARLIEST: native.TO_EARLIEST, LATEST: native.TO_LATEST, STORED: native.TO_CURRENT}


class Admin(Handle):
    """Inspects, resets and migrates consumer groups.

    The properties say where the groups and the logs are, as for krc_admin_open.  They override
    those in the Java properties file `config_file`.  Where a method takes offsets, it accepts what
    the constructor of Offsets does.  krc-admin.h lists the errors of each call.  The results have
    None where C has -1 or NULL.

    Any thread may call any method; calls run one at a time.  A signal handler or `on_progress` may
    only call close().  `on_progress` runs in any thread; an exception in it ends the call, and is
    raised there.  A forked process needs an Admin of its own.
    """
    _noun, _handlers = "admin handle", "on_progress, a signal handler or a logging handler"

    def __init__(self, properties: Properties, *, config_file: Path | None = None,
                 findings: Findings | None = None) -> None:
        super().__init__(Config(properties, config_file, None, findings), lib.krc_admin_open,
                         lib.krc_admin_close)

    def close(self) -> None:
        """Results stay valid, but plans can no longer be applied.  A call that waits raises
        InterruptError."""
        super().close()

    def __enter__(self) -> Self:
        return self

    @exclusive
    def _holding(self, work: Callable[[], None]) -> None:
        self._open_handle()
        try:
            work()
        finally:
            self._config.partner = None
            self._config.end_interrupt()

    def _long_call(self, function: Callable[..., int], *arguments: object) -> None:
        self._config.long_call(function, self._handle, *arguments)

    def _call(self, function: Callable[..., int], *arguments: object) -> None:
        self._holding(lambda: self._long_call(function, *arguments))

    def _call_with(self, other: "Admin", function: Callable[..., int], *arguments: object) -> None:
        """For a function of two handles.  Interrupting either interrupts both."""
        def work() -> None:
            self._config.partner, other._config.partner = other._config, self._config
            if self._config.is_closing or other._config.is_closing:  # while it waited for a lock
                self._config.interrupt()
            self._long_call(function, other._handle, *arguments)
        first, second = sorted((self, other), key=id)  # one order, so that threads cannot deadlock
        first._holding(work if first is second else lambda: second._holding(work))

    def _reporting(self, options: Options, on_progress: OnProgress | None,
                   work: Callable[[], None]) -> None:
        """An exception cannot pass through the library: it interrupts `work` instead."""
        raised: list[BaseException] = []

        def report(_: object, progress: Any) -> None:
            try:
                if on_progress is not None and not raised:
                    on_progress(progress_of(progress.contents))
            except BaseException as error:
                raised.append(error)
                self._config.interrupt()
        callback = native.ProgressFn(report)
        if on_progress is not None:
            lib.krc_options_set_progress(options, callback, None)
        try:
            work()
        except errors.Error:
            if not raised:
                raise
        if raised:
            raise raised.pop()

    def _list_of(self, offsets: str | AnyOffsets) -> Object:
        return list_of(self.fetch_offsets(offsets) if isinstance(offsets, str) else offsets)

    # ---- Groups

    def list_groups(self, *, partial: bool = False) -> list[Group]:
        """Describes all groups that consume topics, sorted by id.  One that cannot be read is
        listed with its `error`.  If the brokers cannot list all groups now, that raises an error;
        with `partial` it adds the finding groups-missing instead."""
        return self._describe(None, partial)

    def describe_group(self, group: str) -> Group:
        """NotFoundError: there is no such group."""
        found, = self._describe(encoded(group))
        return found

    def _describe(self, group: bytes | None, partial: bool = False) -> list[Group]:
        self._call(lib.krc_admin_describe_groups, group, Options(partial=partial),
                   groups := Object(lib.krc_group_list_free))
        return list(groups_of(groups).values())

    def delete_group(self, group: str) -> None:
        """Deletes a group with all its offsets.  BusyError: it has members."""
        self._call(lib.krc_admin_delete_group, encoded(group), None)

    # ---- Committed offsets

    def fetch_offsets(self, group: str | None = None, *, partitions: Selection | None = None,
                      skip_unreadable: bool = False, partial: bool = False) -> Offsets:
        """The offsets of a group, or of all groups.  If one of those cannot be read, its error is
        raised; with `skip_unreadable` it is in the result's `groups` instead.  `partial` is as in
        list_groups.

        Name the topics, or pairs of topic and partition, that you expect in `partitions`;
        krc_admin_fetch_offsets says why.
        """
        rows, groups = Object(lib.krc_committed_list_free), Object(lib.krc_group_list_free)
        self._call(lib.krc_admin_fetch_offsets, None if group is None else encoded(group),
                   Options(partial=partial).select(partitions), rows, groups)
        offsets = Offsets()._read(rows)
        offsets.groups = groups_of(groups)
        for one in offsets.groups.values():
            if one.error is not None and not skip_unreadable:
                raise one.error
        return offsets

    def may_hide_groups(self) -> bool:
        """Whether a list of all groups, or of their offsets, may be incomplete because you do not
        have the Describe permission on the cluster."""
        codes: list[int] = []

        def ask(handle: object, error: object) -> int:
            codes.append(lib.krc_admin_may_hide_groups(handle, error))
            return codes[0]
        self._call(ask)
        return codes[0] == 1

    def check_offsets(self, offsets: str | AnyOffsets) -> Offsets:
        """These offsets, or those of this group, with `range` and `nearest_offset` where the log is
        known.  Reads no records."""
        self._call(lib.krc_admin_check_offsets, rows := self._list_of(offsets), None)
        return Offsets()._read(rows)

    def set_offsets(self, offsets: AnyOffsets) -> None:
        """Commits these offsets as they are, also if they are out of range; plan_import checks
        them.  krc_admin_set_offsets lists the errors."""
        self._call(lib.krc_admin_set_offsets, list_of(offsets), commit_options())

    def delete_offsets(self, group: str, partitions: Iterable[tuple[str, int]] |
                       Mapping[tuple[str, int], int]) -> None:
        """Deletes a group's offsets of these partitions.  With a mapping, a store raises
        MismatchError if it has other offsets than these.  The group may be running, if no member
        is subscribed to these topics."""
        expected = partitions if isinstance(partitions, Mapping) else {}
        pairs = (partition_of(pair, "a list of such pairs") for pair in partitions)
        self._call(lib.krc_admin_delete_offsets,
                   list_of(Committed(group, *pair, expected.get(pair)) for pair in pairs), None)

    def measure_lag(self, offsets: str | AnyOffsets, *, exact: bool = False,
                    read_max: int | None = None) -> list[Lag]:
        """The lag of a read_committed consumer at these offsets, or at those of this group.  A row
        whose log cannot be read has an `error`.

        `exact` and `read_max` are the options of krc_admin_measure_lag.
        """
        options, lags = Options(exact=exact, read_max=read_max), Object(lib.krc_lag_list_free)
        self._call(lib.krc_admin_measure_lag, self._list_of(offsets), options, lags)
        return list(map(lag_of, each(lib.krc_lag_at, lags)))

    # ---- Plans

    def plan_reset(self, group: str, *, to: int | datetime.datetime | None = None,
                   to_time_ms: int | None = None, shift_by: int | None = None,
                   partitions: Selection | None = None, rewind_only: bool = False) -> "Plan":
        """Plans to move a group, as one of these says:

            to           an offset, EARLIEST or LATEST; STORED commits the same offset again
            to           a datetime (a naive one is local time): the first record at or after it
            to_time_ms   the same, in milliseconds since 1970
            shift_by     how many offsets forward, or back if negative

        `partitions` are topics, or pairs of topic and partition.  krc_admin_plan_reset describes
        the default, `rewind_only`, and what happens to an offset that is out of range.
        """
        target, value = reset_target(to, to_time_ms, shift_by)
        self._call(lib.krc_admin_plan_reset, encoded(group), target, integer(value),
                   Options(rewind_only=rewind_only).select(partitions),
                   plan := Object(lib.krc_plan_free))
        return Plan(self, plan)

    def plan_import(self, offsets: AnyOffsets, *, reset: bool = False,
                    rewind_only: bool = False) -> "Plan":
        """Plans to commit these offsets with their metadata and leader epochs, and checks them as
        plan_reset does.  With `reset`, all logs must exist, and only the offsets are used."""
        self._call(lib.krc_admin_plan_import, list_of(offsets),
                   commit_options(reset=reset, rewind_only=rewind_only),
                   plan := Object(lib.krc_plan_free))
        return Plan(self, plan)

    def plan_migration(self, target: "Admin", offsets: str | AnyOffsets, *,
                       to_group: str | None = None, map_topic: Mapping[str, str] | None = None,
                       topic_prefix: str | None = None, force: bool = False,
                       report: Path | None = None, same_offsets: bool = False,
                       ignore_timestamps: bool = False, ignore_header: str | Iterable[str] = (),
                       ignore_headers: bool = False, window_ms: int | None = None,
                       unread_max: int | None = None, skip_active: bool = False,
                       drop_metadata: bool = False,
                       on_progress: OnProgress | None = None) -> "Plan":
        """Plans to move groups to the copies of their topics in `target`, where records may have
        other offsets.  `offsets` is a group's name, or offsets here: fetch_offsets() has those of
        all groups.  Stop their consumers first.  A partition that fails does not fail the call:
        check Plan.is_complete.

        The keywords are the options of krc_admin_plan_migration.  `map_topic` maps names in the
        source to names in the target.  `on_progress` gets each partition when its search ends.
        """
        check_target(target)
        options = Options(
            to_group=to_group, map_topic=topic_pairs(map_topic),
            topic_prefix=topic_prefix, force=force, report=path_of(report),
            same_offsets=same_offsets, ignore_timestamps=ignore_timestamps,
            ignore_header=names_of(ignore_header), skip_active=skip_active,
            drop_metadata=drop_metadata,
            ignore_headers=ignore_headers, window_ms=window_ms, unread_max=unread_max)
        own = offsets._own_list() if isinstance(offsets, Offsets) else None
        rows, plan = own or self._list_of(offsets), Object(lib.krc_plan_free)
        self._reporting(options, on_progress, lambda: self._call_with(
            target, lib.krc_admin_plan_migration, rows, options, plan))
        return Plan(target, plan)

    def plan_undo(self, report: Path, *, only_group: str | Iterable[str] | None = None,
                  force: bool = False) -> "Plan":
        """Plans to undo the migrations in a report, as krc_admin_plan_undo does with the same
        options.  A partition that stays unchanged does not fail the call: check
        Plan.is_complete."""
        groups = None if only_group is None else names_of(only_group)
        if groups == []:  # to the library, that means all
            raise errors.InvalidError("no group is selected: name some, or pass None for all")
        self._call(lib.krc_admin_plan_undo, path_of(report),
                   Options(only_group=groups, force=force), plan := Object(lib.krc_plan_free))
        return Plan(self, plan)

    # ---- Offsets outside Kafka

    def read_offsets(self, path: Path, *, group: str | None = None) -> Offsets:
        """Offsets.from_text for a file, or for the offsets where Spark resumes from a checkpoint
        directory, as in krc_admin_read_offsets."""
        rows = Object(lib.krc_committed_list_free)
        self._call(lib.krc_admin_read_offsets, path_of(path), Options(group=group), rows)
        return Offsets()._read(rows)

    def translate_offsets(self, target: "Admin", from_file: Path | None = None,
                          to_file: Path | None = None, *, text: str | bytes | None = None,
                          topics: str | Iterable[str] | None = None,
                          map_topic: Mapping[str, str] | None = None,
                          topic_prefix: str | None = None, same_offsets: bool = False,
                          ignore_timestamps: bool = False, ignore_header: str | Iterable[str] = (),
                          ignore_headers: bool = False, window_ms: int | None = None,
                          unread_max: int | None = None,
                          allow_beyond_end: bool = False,
                          on_progress: OnProgress | None = None) -> Translation:
        """Writes a file, a checkpoint directory of Spark, or a `text` again, with the offsets and
        topic names of the copies in `target`.  `to_file` must not exist; a directory needs it.
        With `topics`, the others stay as they are.  The other keywords are the options of
        krc_admin_translate_file.  An offset that is not found does not fail the call, but leaves no
        output: check Translation.is_complete."""
        check_target(target)
        if (from_file is None) == (text is None) or (text is not None and to_file is not None):
            raise TypeError("pass either from_file, with or without to_file, or text")
        options = Options(
            map_topic=topic_pairs(map_topic), topic_prefix=topic_prefix, same_offsets=same_offsets,
            ignore_timestamps=ignore_timestamps, ignore_header=names_of(ignore_header),
            ignore_headers=ignore_headers, window_ms=window_ms, unread_max=unread_max,
            allow_beyond_end=allow_beyond_end)
        options.select(topics)
        data = text.encode(errors="surrogateescape") if isinstance(text, str) else text
        function = lib.krc_admin_translate_file if data is None else lib.krc_admin_translate_text
        given = (path_of(from_file), path_of(to_file)) if data is None else (data, len(data))
        found = Object(lib.krc_translation_free)
        self._reporting(options, on_progress,
                        lambda: self._call_with(target, function, *given, options, found))
        if self._config.findings:
            lib.krc_findings_add_translation(self._config.findings, found)
        return Translation(found)

    # ---- Comparing a copy

    def compare(self, target: "Admin", partitions: Selection | None = None, *,
                map_topic: Mapping[str, str] | None = None, topic_prefix: str | None = None,
                ignore_timestamps: bool = False, ignore_header: str | Iterable[str] = (),
                ignore_headers: bool = False, allow_cleanup: bool = False,
                on_progress: OnProgress | None = None) -> list[Comparison]:
        """Compares the committed records of these topics or pairs of topic and partition, or of all
        topics but "__*", with their copies in `target`, whatever their offsets are.  The keywords
        are the options of krc_admin_compare.  A partition that cannot be read does not fail the
        call: check `is_equal` of each row.  With `allow_cleanup`, check `is_sound` instead."""
        check_target(target)
        options = Options(map_topic=topic_pairs(map_topic), topic_prefix=topic_prefix,
                          ignore_timestamps=ignore_timestamps, ignore_headers=ignore_headers,
                          ignore_header=names_of(ignore_header),
                          allow_cleanup=allow_cleanup).select(partitions)
        found = Object(lib.krc_comparison_list_free)
        self._reporting(options, on_progress,
                        lambda: self._call_with(target, lib.krc_admin_compare, options, found))
        return list(map(comparison_of, each(lib.krc_comparison_at, found)))

    # ---- Backup and restore

    def plan_restore(
        self,
        *,
        log_dir: Path | Iterable[Path] = (),
        jsonl: Path | Iterable[Path] = (),
        base64: bool = False,
        partitions: Selection | None = None,
        start: int | None = None,
        start_ms: int | None = None,
        until: int | None = None,
        until_ms: int | None = None,
        until_hwm: bool = False,
        map_topic: Mapping[str, str] | None = None,
        topic_prefix: str | None = None,
        store: Path | None = None,
        force: bool = False,
        transactional_id_prefix: str | None = None,
        no_transactions: bool = False,
        history: int | None = None,
        point: int | str | None = None,
        exclude: str | Iterable[str] = (),
        no_groups: bool = False,
        as_it_was: bool = False,
        replication_factor: int | None = None,
        drop_metadata: bool = False,
        saved_retention: bool = False,
        standby: bool = False,
        allow_members: bool = False,
    ) -> "Restore":
        """Plans to write the committed records of a backup into this cluster, exactly once.  This
        reads the whole backup.  Check Restore.findings.

        `partitions` are topics, or pairs of topic and partition; by default all but "__*".
        `map_topic` maps names in the backup to names in the cluster.  The other keywords are the
        options of krc_admin_plan_restore.
        """
        options = Options(
            log_dir=paths_of(log_dir),
            jsonl=paths_of(jsonl),
            base64=base64,
            start=start,
            start_ms=start_ms,
            until=until,
            until_ms=until_ms,
            until_hwm=until_hwm,
            map_topic=topic_pairs(map_topic),
            topic_prefix=topic_prefix,
            store=path_of(store),
            force=force,
            transactional_id_prefix=transactional_id_prefix,
            no_transactions=no_transactions,
            history=history,
            point=point,
            exclude=names_of(exclude),
            no_groups=no_groups,
            as_it_was=as_it_was,
            saved_retention=saved_retention,
            standby=standby,
            drop_metadata=drop_metadata,
            replication_factor=replication_factor,
            allow_members=allow_members,
        ).select(partitions)
        self._call(lib.krc_admin_plan_restore, options, plan := Object(lib.krc_restore_free))
        return Restore(self, plan)

    # ---- Transactions

    def list_transactions(self, partitions: Selection | None = None, *,
                          coordinators: str | None = None,
                          on_progress: OnProgress | None = None) -> Transactions:
        """The open transactions of these topics or pairs of topic and partition, or of all.  A
        partition that cannot be read does not fail the call: check Transactions.is_complete.

        In a log directory, `on_progress` also gets the transactions that have ended, and
        `coordinators` is HOST:PORT of its cluster, to ask for transactional ids.
        """
        options = Options(coordinators=coordinators).select(partitions)
        found = Object(lib.krc_transaction_list_free)
        self._reporting(options, on_progress,
                        lambda: self._call(lib.krc_admin_list_transactions, options, found))
        return Transactions(found)

    def abort_transaction(self, topic: str, partition: int, first_offset: int, *,
                          dry_run: bool = False, include_open: bool = False) -> None:
        """Aborts the hanging transaction that begins at this offset; `dry_run` only checks.
        BusyError: it may be alive.  `include_open` aborts it even then, and its producer loses
        records without notice."""
        self._call(lib.krc_admin_abort_transaction, encoded(topic), integer(partition, 32),
                   integer(first_offset), Options(dry_run=dry_run, include_open=include_open))


def check_target(target: object) -> None:
    if not isinstance(target, Admin):
        raise TypeError(f"the target must be a krc.Admin, not a {type(target).__name__}")


def names_of(names: str | Iterable[str]) -> list[str]:
    return [names] if isinstance(names, str) else [*names]


def topic_pairs(names: Mapping[str, str] | None) -> list[str]:
    if names is None:
        return []
    if not isinstance(names, Mapping) or not all(
            isinstance(name, str) for name in (*names, *names.values())):
        raise TypeError(f"map_topic must be {{source name: target name}}, not {shown(names)}")
    return [f"{old}={new}" for old, new in names.items()]


def reset_target(to: int | datetime.datetime | None, to_time_ms: int | None,
                 shift_by: int | None) -> tuple[int, int]:
    match to, to_time_ms, shift_by:
        case datetime.datetime() as time, None, None:
            return native.TO_TIME, (time.astimezone() - EPOCH) // datetime.timedelta(milliseconds=1)
        case int(offset), None, None:
            offset = whole(offset, "to=")
            return (TARGETS[offset], 0) if offset in TARGETS else (native.TO_OFFSET, offset)
        case None, int(time_ms), None:
            if whole(time_ms, "to_time_ms=") < 0:
                raise errors.InvalidError(f"to_time_ms={time_ms}: must be 0 or greater; for the "
                                          "end or the start, use to=LATEST or to=EARLIEST")
            return native.TO_TIME, time_ms
        case None, None, int(shift):
            return native.TO_SHIFTED, whole(shift, "shift_by=")
    raise errors.InvalidError("a reset needs exactly one of to= (an int or a datetime), "
                              "to_time_ms= and shift_by= (an int)")


class Plan(Rows[Change]):
    """The changes of a reset, an import or a migration.  No offset changes before apply()."""
    is_complete: bool  # False: a group will miss records, or a migration leaves one unchanged
    groups: Mapping[str, Group]  # those that it changes, if they exist
    old_offsets: Offsets  # all their offsets before the change

    def __init__(self, admin: Admin, plan: Object) -> None:
        self._admin, self._plan = admin, plan
        self._read()

    def _read(self) -> None:
        self._rows = tuple(map(change_of, each(lib.krc_plan_at, self._plan)))
        self.is_complete = lib.krc_plan_is_complete(self._plan)
        self.groups = groups_of(lib.krc_plan_groups(self._plan))
        old, copy = lib.krc_plan_old_offsets(self._plan), new_list()  # `old` ends with the plan
        for i, _ in enumerate(each(lib.krc_committed_at, old)):
            call(lib.krc_committed_put_from, copy, old, i)
        self.old_offsets = Offsets()._read(copy)

    def add_to(self, findings: Findings) -> None:
        """Adds a finding for each change that keeps the plan from being complete.  Call it after
        apply(), if you apply the plan."""
        lib.krc_findings_add_plan(findings._pointer, self._plan)

    def apply(self) -> None:
        """Commits the planned changes.  The plan then has their new status, also after an error;
        another call tries the rest.  BusyError: a group has members.  MismatchError: since the plan
        was made, a topic was recreated, or somebody has committed a partition of a reset."""
        def work() -> None:
            try:
                self._admin._long_call(lib.krc_admin_apply, self._plan, None)
            finally:
                self._read()
        self._admin._holding(work)


class Restore(Rows[Restored]):
    """The partitions of a restore.  Nothing is written before apply()."""
    findings: tuple[Finding, ...]
    changes: tuple[Change, ...]  # the saved offsets of groups; apply() sets the new ones
    point: int | None  # the id of the restore point that was chosen
    point_time_ms: int | None

    def __init__(self, admin: Admin, plan: Object) -> None:
        self._admin, self._plan = admin, plan
        self._read()

    def _read(self) -> None:
        self.point = chosen if (chosen := lib.krc_restore_point_id(self._plan)) > 0 else None
        self.point_time_ms = lib.krc_restore_point_time_ms(self._plan) if self.point else None
        self._rows = tuple(row_of(Restored, one) for one in each(lib.krc_restore_at, self._plan))
        self.findings = tuple(map(finding_of, each(lib.krc_restore_finding_at, self._plan)))
        self.changes = tuple(map(change_of, each(lib.krc_restore_change_at, self._plan)))
        self._is_complete: bool = lib.krc_restore_is_complete(self._plan)

    @property
    def is_complete(self) -> bool:
        """False if a finding is incomplete or failed or, with the property "strict", unproven."""
        return self._is_complete

    def apply(self, *, on_progress: OnProgress | None = None) -> None:
        """Creates missing topics, writes the records, commits the groups, and applies saved
        settings.  After an error or a crash, plan and apply again.  StateError: a finding has the
        severity FAILED.  MismatchError: somebody else has written to a partition.

        krc_admin_restore says how this object changes for a standby."""
        options = Options()

        def work() -> None:
            try:
                self._admin._long_call(lib.krc_admin_restore, self._plan, options)
            finally:
                self._read()
        self._admin._reporting(options, on_progress, lambda: self._admin._holding(work))
