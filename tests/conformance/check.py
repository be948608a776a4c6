"""Runs the cells of the conformance table.  README.md describes the suite."""

import argparse
import contextlib
import ctypes
import fnmatch
import os
import random
import sys
import tempfile
import textwrap
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor, as_completed
from itertools import batched
from pathlib import Path

import commits
import table
from processes import end_all
from runs import Run
from scene import World, play
from servers import Minio
from ways import BUILD, PROGRAMS, UNLINKED
from world import Cluster

ROWS = [*table.ROWS, *commits.ROWS]
SHARED_SCENES, PRIVATE_SCENES = 3, 20  # at a time; runs.busy limits the runs that do not wait
PROGRAMS_MAX = 30  # in one scene, where they all run at the same time


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("rows", nargs="*", default=["*"], help="names of rows, with wildcards")
    parser.add_argument("--ways", default="", help='such as "replay bucket, sql -member"')
    parser.add_argument("--seed", help="run only a selection of each row's cells")
    parser.add_argument("--list", action="store_true", help="print the rows and their exceptions")
    parser.add_argument("--patience", type=int, default=180, help="seconds until a run has hung")
    return parser.parse_args()


def choose_rows(patterns):
    for pattern in patterns:
        if not fnmatch.filter((row.name for row in ROWS), pattern):
            raise SystemExit(f'no row matches "{pattern}": --list prints the rows')
    return [row for row in ROWS if any(fnmatch.fnmatch(row.name, it) for it in patterns)]


def choose_ways(row, selection):
    """A release before 1.1.0 has only the C function that takes a list of partitions."""
    ways = [way for way in row.ways if way.matches(selection) and row.applies_to(way)]
    if not hasattr(ctypes.CDLL(BUILD / "libkrc.so"), "krc_replay_topics"):
        ways = [way for way in ways if not way.matches("replay c")]
    return [way for way in ways if UNLINKED.isdisjoint(way.words)]


def sample(row, ways, seed):
    """Some ways that together have each job, interface, target, format and role of the row."""
    chosen, words = [], set()
    for way in random.Random(f"{seed} {row.name}").sample(ways, len(ways)):
        if not words.issuperset(way.words):
            chosen.append(way)
            words.update(way.words)
    return chosen


def print_row(row, ways):
    print(f"{row.name} ({len(ways)} cells): {row.rule}")
    for reason, count in Counter(row.part_of(way)[1] for way in row.ways).items():
        if reason:
            print(f"    {count} ways stay out, or leave early: {reason}")
    for run in (step for step in row.steps if isinstance(step, Run)):
        for selection, because, _ in run.differences:
            print(f'    "{selection}" differs: {because}')


@contextlib.contextmanager
def running_world(needs_spare, patience):
    with tempfile.TemporaryDirectory(prefix="krc-conformance-") as name:
        try:
            folder = Path(name)
            cluster = Cluster(folder / "kafka", "a3JjIGNvbmZvcm1hbmNlLg")
            spare = Cluster(folder / "spare", "YW5vdGhlciBjbHVzdGVyLg") if needs_spare else None
            (folder / "minio").mkdir()
            with Minio(folder / "minio", "GOMAXPROCS=1", "_MINIO_SCANNER=off") as bucket:
                for each in filter(None, (cluster, spare)):
                    each.prepare()
                yield World(folder, cluster, spare, bucket, patience)
        finally:
            end_all()


def play_all(world, plan):
    """Yields the cells of each scene when it has ended."""
    with (
        ThreadPoolExecutor(SHARED_SCENES) as shared,
        ThreadPoolExecutor(PRIVATE_SCENES) as private,
        ThreadPoolExecutor(1) as spare,
    ):
        scenes = []
        for row, ways in plan.items():
            if row.is_private:
                scenes += [private.submit(play, world, row, [way]) for way in ways]
            elif row.ways is PROGRAMS:
                parts = batched(ways, PROGRAMS_MAX, strict=False)
                scenes += [shared.submit(play, world, row, part) for part in parts]
            else:
                scenes.append((spare if row.on_spare else shared).submit(play, world, row, ways))
        try:
            yield from (scene.result() for scene in as_completed(scenes))
        finally:
            for scene in scenes:
                scene.cancel()


def selection_of(row, cells):
    """A short selection that matches only these cells of the row."""
    wanted = {cell.way for cell in cells}
    others, parts = [way for way in row.ways if row.applies_to(way) and way not in wanted], []
    while wanted:
        words = list(min(wanted, key=row.ways.index).words)
        for word in words[::-1]:
            fewer = set(words) - {word}
            if not any(fewer.issubset(way.words) for way in others):
                words.remove(word)
        parts.append(" ".join(words))
        wanted = {way for way in wanted if not way.matches(parts[-1])}
    return ", ".join(parts)


def report(row, cells):
    """Cells that fail in the same manner share one explanation."""
    failures = defaultdict(list)
    for cell in sorted(cells, key=lambda cell: row.ways.index(cell.way)):
        if cell.failure:
            failures[cell.failure.partition("\nit said")[0]].append(cell)
    failed = sum(map(len, failures.values()))
    print(f"{'FAILED' if failed else 'passed'} {row.name}: {len(cells)} cells, {failed} failed")
    for alike in failures.values():
        print(f"  {len(alike)} of them, WAYS='{selection_of(row, alike)}':")
        print(textwrap.indent(alike[0].failure.rstrip(), "      "))
    sys.stdout.flush()
    return failed


def main():
    arguments = parse_arguments()
    plan = {}
    for row in choose_rows(arguments.rows):
        if its := choose_ways(row, arguments.ways):
            plan[row] = its if arguments.seed is None else sample(row, its, arguments.seed)
    if not plan:
        raise SystemExit("none of these rows applies to these ways")
    if arguments.list:
        for row, its in plan.items():
            print_row(row, its)
        return 0
    done, failed = defaultdict(list), 0
    with running_world(any(row.needs_spare for row in plan), arguments.patience) as world:
        for cells in play_all(world, plan):
            row = cells[0].row
            done[row] += cells
            if len(done[row]) == len(plan[row]):
                failed += report(row, done[row])
    print(f"check-conformance: {sum(map(len, plan.values())) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    status = main()
    sys.stdout.flush()
    os._exit(status)  # confluent-kafka's clients would wait for the brokers, which are gone
