"""Random sequences of a consumer's calls, with the laws of tests/unit/consumer/test_work_model.c.

Dropping the last reference to a batch stands for krc_release.  SEEDS is the number of runs.
"""
import asyncio
import os
import pickle
import random
import re
import time
from pathlib import Path

import pytest
from brokers import Cluster, committed, until

import krc
from krc.testing import write_log

OUT_MAX, SEEDS = 6, int(os.environ.get("SEEDS", "100"))


class Model:
    def __init__(self, properties, place, records, end, seed):
        self.random, self.calls, self.notes = random.Random(seed), [f"seed {seed}:"], []
        self.place, self.records, self.end = place, records, end
        self.has_timer = self.random.random() < 0.3
        self.is_member = "log.dirs" not in properties or place[0] == "t"
        self.has_thread = "log.dirs" not in properties and seed % 3 == 0
        self.properties = properties | {"enable.auto.commit": self.has_timer,
                                        "auto.commit.interval.ms": 1,
                                        "work.between.polls": self.has_thread,
                                        "rebalance.sets": seed % 2 == 0}
        self.consumer = krc.Consumer(self.properties, on_event=self.notes.append)
        self.out, self.owner, self.count = {}, {}, 0  # batches have numbers
        self.skipped_to, self.retried_from, self.void_from = {}, {}, {}  # for each batch
        self.first_current = 1  # earlier batches may have been overtaken
        self.may_be_passed, self.finished, self.skipped = set(), set(), set()
        self.dropped, self.due = set(), set()
        self.doubtful = {}  # a batch's offsets that a seek has skipped, unless there are workers
        self.committed, self.cursor, self.lowest_seek = 0, 0, end
        self.has_workers = self.has_named = False

    # ---- The laws

    def require(self, holds, law):
        assert holds, f"{law}: committed {self.committed}, after {' '.join(self.calls)}"

    def check_safety(self):
        before, self.committed = self.committed, committed(self.properties, self.place) or 0
        passed = {at for at in self.records if at < self.committed}
        for offsets in self.doubtful.values():
            if offsets & passed and (self.has_timer or not self.has_workers):
                self.may_be_passed |= offsets
        self.require(passed <= self.may_be_passed, "unfinished work is committed")
        self.require(self.committed >= min(before, self.lowest_seek), "a commit goes back")

    def uncommitted(self, is_asked):
        """A commit that is asked for also passes skipped records, unless a batch holds it back."""
        self.check_safety()
        is_held = self.dropped or any(number < self.first_current for number in self.out)
        passable = self.finished | (self.skipped if is_asked and not is_held else set())
        frontier = min(self.records - passable | {self.cursor})
        return self.records & set(range(self.committed, frontier))

    def check_commit(self, is_asked=True):
        self.require(not self.uncommitted(is_asked), "finished work is not committed")

    def jump(self, target):
        self.cursor = target
        self.void_from = {number: min(at, target) for number, at in self.void_from.items()}
        self.finished &= set(range(target))
        self.skipped &= set(range(target))

    # ---- Batches

    def poll(self):
        if self.random.random() < 0.1:
            return asyncio.run(self.consumer.poll_async(0.002))
        return self.consumer.poll(0.002)

    def is_at_end(self):
        return self.place in self.consumer.assignment() and (
            self.consumer.position(*self.place).position == self.end)

    def deliver(self):
        state = self.random.getstate()  # the number of polls must not decide the later calls
        batch = until(lambda: self.poll() or self.is_at_end(), step=lambda: None)
        self.random.setstate(state)
        first = self.end if batch is True else batch[0].offset
        self.require(first <= min(self.due, default=first), "a retry is ignored")
        if batch is True:
            return False
        self.count += 1
        self.out[self.count] = batch
        self.calls.append(f"poll={first}-{batch.next_offset}")
        self.owner |= dict.fromkeys(batch.offsets(), self.count)
        self.jump(first)
        self.cursor = self.void_from[self.count] = batch.next_offset
        self.dropped -= set(batch.offsets())
        self.due -= set(batch.offsets())
        return True

    def take(self, number, call):
        """The batch, and those of its offsets that have no newer copy."""
        batch = self.out.pop(number)
        self.calls.append(f"{call}({batch[0].offset}#{number})")
        self.has_workers |= call != "drop"
        return batch, {offset for offset in batch.offsets() if self.owner[offset] == number}

    def done(self, number):
        batch, newest = self.take(number, "done")
        self.may_be_passed |= set(batch.offsets())
        self.finished |= {at for at in newest if at < self.void_from[number]}
        self.consumer.done(batch)

    def retry(self, number):
        batch, newest = self.take(number, "retry")
        again = {at for at in newest - self.finished if at < self.cursor}
        self.jump(min(again, default=self.cursor))
        if self.has_timer:
            again -= self.doubtful.get(number, set())  # their skip may be committed by now
        self.due |= (due := again - self.may_be_passed)
        for other in self.out if due and number >= self.first_current else ():
            self.retried_from[other] = min(self.retried_from.get(other, self.end), *due)
        self.first_current = self.count + 1
        self.consumer.retry(batch)
        self.require(not (self.due and self.consumer.ended), "it has ended before a retry")

    def drop(self, number):
        batch, newest = self.take(number, "drop")
        skipped = {offset for offset in batch.offsets() if offset < self.skipped_to.get(number, 0)}
        self.may_be_passed |= skipped
        self.dropped |= newest - skipped

    def dispose(self, number):
        """Drops the batch if its records are skipped or have newer copies, or finishes it."""
        is_needed = any(at >= self.skipped_to.get(number, 0) and self.owner[at] == number
                        for at in self.out[number].offsets())
        (self.done if is_needed else self.drop)(number)

    def ack(self, number):
        """With each kind of argument, also of an old copy."""
        done = self.random.choice([self.out[number], self.random.choice(list(self.out[number]))])
        offset, is_current = done.next_offset, number >= self.first_current
        how = self.random.choice(["ack", "ack", "pickle", "commit", "mapping"])
        self.calls.append(f"{how}({offset}#{number})")
        try:
            if how in ("ack", "pickle"):
                self.consumer.ack(done if how == "ack" else pickle.loads(pickle.dumps(done)))
            else:
                self.call_commit(done if how == "commit" else {self.place: offset})
        except krc.errors.InvalidError:
            self.require(not is_current or offset - 1 in self.may_be_passed, "an ack is refused")
            return
        except krc.errors.RecreatedError:  # acknowledged, but an overtaken batch holds it back
            self.require(min(self.out) < self.first_current, "a commit is refused")
        if how in ("ack", "commit"):
            offset = min(offset, self.retried_from.get(number, offset))
        offsets = range(min({offset} | self.due))
        self.may_be_passed |= set(offsets)
        if is_current:
            self.finished |= {at for at in offsets if self.owner.get(at, 0) >= self.first_current}
        if how in ("commit", "mapping"):
            self.check_commit()

    # ---- Positions

    def skip_to(self, target):
        self.skipped = {at for at in range(target) if self.owner.get(at) not in self.out}
        self.may_be_passed |= self.skipped
        self.dropped -= set(range(target))
        self.skipped_to |= dict.fromkeys(self.out, target)
        self.due, self.first_current = set(), self.count + 1
        self.jump(target)

    def seek(self, number):
        offset = self.random.choice([self.random.randrange(self.end), self.random.randrange(-3, 0),
                                     krc.LATEST, *self.out[number].offsets()[:2]])
        if offset == krc.STORED and self.has_timer:
            self.commit()  # otherwise the clock would decide where that is
        symbols = {krc.LATEST: self.end, krc.EARLIEST: 0, krc.STORED: self.committed}
        target = symbols.get(offset, offset)
        self.calls.append(f"seek({offset})")
        if not self.has_workers and (newest := self.out.get(self.count)):
            self.doubtful[self.count] = set(newest.offsets())
            if newest[0].offset < offset <= newest.next_offset:
                self.may_be_passed |= set(newest.offsets())
        self.skip_to(target)
        self.lowest_seek = 0 if self.has_named else min(target, self.lowest_seek)
        if offset >= 0 and offset % 2:
            at = self.consumer.checkpoint(*self.place)
            self.consumer.seek_checkpoint(*self.place, at._replace(next_offset=offset))
        else:
            self.consumer.seek(*self.place, offset)
        if self.random.random() < 0.3:
            self.commit()  # an earlier retry takes effect here at the latest
        self.require(offset < 0 or self.consumer.position(*self.place).position == target,
                     "a seek is ignored")
        if self.random.random() < 0.3:
            self.require(self.consumer.locate(*self.place) == target, "a wrong position")

    def assign_again(self, _):
        self.commit()
        self.calls.append("reassign")
        if self.is_member and ("log.dirs" in self.properties or self.random.random() < 0.5):
            self.consumer.unsubscribe()
            until(lambda: not self.consumer.assignment(), lambda: self.consumer.poll(0.002))
            self.consumer.join(self.place[0])
        elif self.is_member:
            self.consumer.pause(*self.place)
            self.consumer.set_topics("other")
            until(lambda: not self.consumer.assignment(), lambda: self.consumer.poll(0.002))
            self.consumer.set_topics(self.place[0])
        else:
            self.consumer.unassign(*self.place)
            self.consumer.assign(*self.place)
        while self.out:
            self.random.choice([self.consumer.done, self.consumer.retry])(self.out.popitem()[1])
        self.check_safety()
        self.skip_to(self.committed)
        self.has_workers = False
        self.deliver()

    # ---- Commits

    def call_commit(self, done=None):
        async def failure():  # asyncio.run would keep an exception, and so this batch
            try:
                await self.consumer.commit_async(done)
            except krc.Error as error:
                return type(error)
        if self.random.random() < 0.8:
            self.consumer.commit(done)
        elif kind := asyncio.run(failure()):
            raise kind("commit_async")

    def commit(self, _=None):
        self.calls.append("commit")
        if pauses := self.random.random() < 0.2:
            self.consumer.pause(*self.place)
        self.call_commit()
        if pauses:
            self.consumer.resume(*self.place)
        self.check_commit()

    def commit_exactly(self, _):
        if self.has_thread and self.has_timer:  # it would go on from that offset before the checks
            return
        offset = self.random.randrange(self.end)
        self.calls.append(f"exactly({offset})")
        self.check_safety()
        self.consumer.commit_exactly({self.place: (offset, "why")})
        asked = self.consumer.committed([self.place])[self.place]
        self.require((asked.offset, asked.metadata) == (offset, "why"), "a wrong answer")
        self.may_be_passed |= set(range(offset))
        for offsets in self.doubtful.values():
            self.may_be_passed |= offsets if min(offsets) < offset else set()
        self.finished -= {at for at in self.skipped if at >= offset}
        self.committed, self.has_named = committed(self.properties, self.place), True
        self.require(self.committed == offset, "another offset is committed")

    def pass_time(self, call):
        """Timed commits go on while the application makes only that call."""
        self.calls.append("time")
        for _ in range(2000):
            if not self.has_timer or not self.uncommitted(is_asked=False):
                return
            time.sleep(0.005)
            call()
        self.check_commit(is_asked=False)

    def work_for_long(self, number):
        record = self.out[number][0]
        if number >= self.first_current and record.offset in self.finished:
            self.pass_time(lambda: self.consumer.ack(record))

    # ---- A run

    def shut_down(self):
        self.calls.append("stop")
        self.consumer.stop()
        for number in self.random.sample(list(self.out), self.random.randint(0, len(self.out))):
            self.done(number)
        self.require(not list(self.consumer) and self.consumer.ended, "it does not stop")
        self.pass_time(self.consumer.poll)
        (self.consumer.leave if self.is_member else self.consumer.commit)()
        self.check_commit(is_asked=not self.is_member)

    def finish_all(self):
        finish = self.random.choice([self.done, self.dispose])
        while self.out or self.deliver():
            finish(min(self.out))
        self.commit()
        self.deliver()  # for the notes
        self.require(self.committed == self.end or self.dropped, "commits do not reach the end")
        held = [note.from_offset for note in self.notes if note.kind == krc.Kind.COMMIT_HELD]
        is_last = not any(at > max(self.dropped, default=self.end) for at in self.finished)
        is_noted = max(held, default=-1) >= (0 if self.has_named else self.committed)
        self.require(self.committed == self.end or is_last or is_noted,
                     "no note says what holds commits back")

    def run(self):
        if self.is_member:
            self.consumer.join(self.place[0])
        else:
            self.consumer.subscribe(self.place[0])
            for other in set(self.consumer.assignment()) - {self.place}:
                self.consumer.unassign(*other)
        calls = {self.done: 6, self.retry: 2, self.commit: 3, self.work_for_long: 2}
        optional = {self.drop: 2, self.ack: 6, self.seek: 3, self.commit_exactly: 1,
                    self.assign_again: 0.3}
        calls |= {call: weight for call, weight in optional.items() if self.random.random() < 0.5}
        for _ in range(self.random.choice([4, 15, 40])):  # later calls may heal a fault
            if not self.out or (len(self.out) < OUT_MAX and self.random.random() < 0.4):
                self.deliver()
            else:
                call, = self.random.choices(list(calls), calls.values())
                call(self.random.choice(list(self.out)))
        self.random.choice([self.finish_all, self.shut_down])()
        self.consumer.close()


@pytest.mark.parametrize("slices", [{}, {"max.poll.records": 2}, {"batch.merge.records": 6}],
                         ids=["batches", "slices", "merged"])
def test_any_sequence_of_calls(source, tmp_path, slices):
    with krc.Consumer(source) as consumer:
        consumer.assign("txns", 0)
        records = {record.offset for batch in consumer for record in batch}
    for seed in range(SEEDS):
        store = {"offset.store.file": tmp_path / "offsets.db", "group.id": f"seed {seed}"}
        Model(source | slices | store, ("txns", 0), records, 189, seed).run()


def test_any_sequence_of_the_only_member(tmp_path):
    for _ in range(10):
        write_log(tmp_path / "logs", "t", [b"value"] * 10)
    for seed in range(SEEDS // 2):
        properties = {"log.dirs": tmp_path / "logs", "offset.store.file": tmp_path / "offsets.db"}
        Model(properties | {"group.id": f"seed {seed}"}, ("t", 0), set(range(100)), 100, seed).run()


@pytest.mark.parametrize("seed", range(SEEDS // 4))
def test_any_sequence_of_a_member(seed):
    with Cluster() as cluster:
        for commits in random.Random(seed).choices([None, None, True, False], k=10):
            cluster.produce(commits=commits)
        Model(cluster.properties, ("t", 0), set(cluster.records), cluster.end, seed).run()


# ---- The models have every call

ONLY_LOOK = """krc_load_topics krc_load_eligible_leaders krc_source_partition krc_source_broker
    krc_source_topic_partition
    krc_cluster_name krc_list_offsets krc_log_offsets krc_offset_for_time krc_group_metadata
    krc_list_assignment krc_describe_brokers krc_descriptor
    krc_list_traffic krc_describe_fetched krc_next_staged_commit krc_list_window_starts
    krc_is_ending krc_list_ranges
    partitions log_offsets offset_for_time group_metadata"""
EXCUSED = dict.fromkeys(ONLY_LOOK.split(), "it changes neither a position nor any work") | {
    "krc_open": "tests/support/member.h calls it for the model",
    "krc_open_with": "it only builds a configuration for krc_open",
    "krc_read": "test_read_model.c calls it through read_within",
    "krc_begin_staging": "it replaces the timer of the model: test_between_polls.c",
    "krc_stage_offset": "its commits are those of krc_commit_exactly: test_between_polls.c",
    "krc_checkpoint_before": "it changes only what krc_checkpoint changes: test_checkpoint.c",
    "krc_set_max_poll_records": "it only sizes batches, as in each run of test_sql_model.py",
    "set_max_poll_records": "it only sizes batches, as in each run of test_sql_model.py",
    "krc_swap_stats": "it only chooses where metrics are counted",
    "krc_swap_timeout": "it only limits waits",
    "swap_timeout": "it only limits waits",
    "krc_wakeup": "it only ends a wait, and the model's krc_stop calls it",
    "krc_open_embedded": "its loop makes the same steps as krc_poll: test_embedded.c",
}


def test_each_call_is_in_a_model_or_excused():
    header = Path("include/krc.h").read_text() + Path("include/krc-bindings.h").read_text()
    calls = set(re.findall(r"KRC_API [^(;]*\b(krc_\w+)\(\s*(?:const )?krc(?:_batch)? \*", header))
    calls |= {name for name in dir(krc.Consumer) if not name.startswith("_")}
    models = "".join(path.read_text() for path in Path("tests/unit/consumer").glob("*_model.c"))
    in_c = re.findall(r"\b(krc_\w+)\(", models)
    in_python = re.findall(r"self\.consumer\.(\w+)", Path(__file__).read_text())
    assert calls - {*in_c, *in_python} == EXCUSED.keys()
