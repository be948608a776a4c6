"""Makes backups."""
from collections.abc import Callable, Iterable

from . import _native, errors
from ._admin_lists import Rows
from ._admin_native import lib
from ._calls import Config, Path, Properties, integer, text
from ._replay import FORMATS, Run, name_partitions
from ._stats import Stats
from ._types import EARLIEST, NO_END, Event, Progress, ReplayResult


class Backup(Rows[ReplayResult]):
    """The partitions of a backup.  Their accounts count what was lost."""
    omissions: int  # groups and settings that it may lack for want of rights; the logger names each

    def __init__(self, results: Iterable[ReplayResult], omissions: int) -> None:
        self._rows, self.omissions = tuple(results), omissions


def back_up(properties: Properties, *topics: str, to: Path, config_file: Path | None = None,
            start: int = EARLIEST, until: int = NO_END, rotate_bytes: int = 0,
            rotate_hours: int = 0, jobs: int = 1, new_history: bool = False, follow: bool = False,
            stop: Callable[[], bool] = lambda: False, stats: Stats | None = None,
            on_event: Callable[[Event], object] = lambda _: None,
            on_progress: Callable[[Progress], object] = lambda _: None) -> Backup:
    """Saves a cluster's topics with their settings and groups, as `krc replay --with-groups` does.

    `to` is a directory or "s3://BUCKET/PREFIX", and the other arguments are those of replay().  The
    groups are saved once a minute, and at the end.  Check Backup.omissions.
    """
    if not topics:
        raise errors.InvalidError("back_up() needs at least one topic")
    options = _native.ReplayOptions(
        to=text(to), format=FORMATS.index("segment"), jobs=integer(jobs, 32),
        rotate_bytes=integer(rotate_bytes), rotate_hours=integer(rotate_hours, 32),
        new_history=new_history, follow=follow,
        follow_until=0 if until == NO_END else integer(until))
    if not name_partitions(options, properties, config_file, topics, start, until, stop):
        return Backup((), 0)
    omissions = 0

    def save(*arguments: object) -> int:
        nonlocal omissions
        omissions = lib.krc_back_up(*arguments)
        return omissions
    config = Config(properties, config_file, stats._pointer if stats else None)
    results = Run(options, topics, stop, on_event, on_progress).run(config, save)
    return Backup(results, omissions)
