"""Compares what each way of reading has delivered and reported with the truth. It reads only
files, so a run can be judged again."""
import collections
import itertools
import re
import signal

import common
from common import attempt, check, differ
from ledger.evidence import (OUTPUTS, Reset, grouped, json_records, lines, misjudged, place, query,
                             resets)
from ledger.readers import PROTOCOLS, SLEEPER, WAYS, WITNESS, readers_of
from ledger.truth import Truth, check_none, check_totals, of_topic, transaction

# The only reasons for exit status 1: the cluster is unavailable at the start or for a minute; or,
# after Ctrl-C, the work or the last commit was not done.
UNAVAILABLE = re.compile(r"cannot reach the cluster|default\.api\.timeout\.ms")
INTERRUPTED = re.compile(r"interrupted|stopped while|did not end in time|revoked .*before")


def passed_over(some_resets):
    """TOPIC, PARTITION, OFFSET of what resets report as lost."""
    return {(*place(reset), offset) for reset in some_resets
            for offset in range(reset.before, reset.after)}


def messages(readers):
    return "".join(run.done.err.decode() for reader in readers for run in reader.runs())


# ---- All readers

def is_explained(run):
    """Whether the exit status agrees with the signal and the messages."""
    status, said = run.done.status, run.done.err.decode()
    if status == 1:
        return UNAVAILABLE.search(said) or run.signal == signal.SIGINT and INTERRUPTED.search(said)
    if status not in (0, 3):
        return status == -run.signal
    if run.follows and not run.signal:
        return False
    run.done.account()  # checks that it adds up
    has_lost = re.search(r'"lost":[1-9]', said)  # also in an earlier run with this store
    return (status == 3) == bool(resets(said) or misjudged(said) or has_lost)


def check_runs(truth, reader):
    for run in reader.runs():
        check(f"{run.path}: exit status", None if is_explained(run) else
              f"{run.done.status} after signal {run.signal}: "
              + run.done.err.decode().partition('{"partitions"')[0][-600:])
    check_none(f"{reader.name}: resets without a cause", (
        line for line in messages([reader]).splitlines() for reset in resets(line)
        if not (reset.after < reset.before if reset.topic == "unclean" else
                reset.before < reset.after <= truth.deleted[place(reset)])))
    forks = {reset.after for reset in resets(messages([reader])) if reset.topic == "unclean"}
    check_none(f"{reader.name}: more truncations than elections explain",  # by epoch, then by end
               sorted(forks)[2 * truth.elections:])


def check_delivered(truth, team, records, lost):
    """The law: committed records only, and each of them, unless it was reported as lost."""
    way, admitted = team[0].way, misjudged(messages(team))
    excused = {record for record in records
               if record[:3] in admitted and transaction(record) not in truth.commits}
    records = {*records} - excused
    check_none(f"{way.name}: more misjudged records than a broker's mistakes explain",
               sorted(excused)[len(truth.aborted) // 20:])
    check_none(f"{way.name}: records that were not committed",
               itertools.filterfalse(truth.is_truncated, records - truth.committed))
    check_none(f"{way.name}: records that are neither delivered nor reported as lost", (
        record for record in of_topic(truth.required - records, *way.topics)
        if record[:3] not in lost))
    check_totals(way.name, records)


# ---- krc read: at least once

def check_sequence(reader):
    """A run goes back only where it says so. So does the run after a clean end."""
    position, went_back, wrong = {}, [], []
    for run in reader.runs():
        went_back += [(*place(reset), reset.after) for reset in resets(run.done.err.decode())]
        for record in json_records(lines(f"{run.path}.out")):
            if record.offset <= position.get(place(record), -1) and record[:3] not in went_back:
                wrong.append((run.path, record))
            position[place(record)] = record.offset
        if run.done.status not in (0, 3):
            position, went_back = {}, []
    check_none(f"{reader.name}: records that are repeated or out of order", wrong)


def check_read(truth, team):
    first = team[0]
    records = json_records(lines(f"{first.folder}/{first.way.name}_*.out"))
    by_java = {*json_records(lines(f"{first.folder}/{first.way.name}.java.*"))} & truth.committed
    check_delivered(truth, team, {*records, *by_java}, passed_over(resets(messages(team))))
    if len(team) == 1:
        check_sequence(first)
    if "--store" in first.way.flags:
        check_accounts(truth, team)


# ---- Stores

def stored_resets(team):
    return [Reset(*row) for reader in team for row in query(
        reader.store, "SELECT topic, partition, from_offset, to_offset FROM resets")]


def counted(team, fate):
    """TOPIC, PARTITION -> how many offsets have this fate, in all accounts of the stores."""
    counts = collections.Counter()
    tables = ("histories", "stretches") if len(team) > 1 else ("histories",)
    for reader, table in itertools.product(team, tables):
        for *partition, n in query(reader.store, f"SELECT topic, partition, {fate} FROM {table}"):
            counts[tuple(partition)] += n
    return +counts


def check_count(team, fate, items, topics):
    want = collections.Counter(map(place, items))
    check(f"{team[0].way.name}: the account of {fate}", differ(*(
        sorted(row for row in counts.items() if row[0][0] in topics)
        for counts in (want, counted(team, fate)))))


def check_accounts(truth, team):
    way, stored = team[0].way, stored_resets(team)
    check_none(f"{way.name}: resets in the store that were not reported",
               {*stored} - {*resets(messages(team))})
    check_count(team, "lost", passed_over(stored), way.topics)
    check_count(team, "skipped", [], way.topics)
    check_count(team, "absent", [], {*way.topics} - {"compacted"})
    check_count(team, "delivered + aborted", truth.dump | truth.aborted, {*way.topics} & {"ledger"})


# ---- krc replay: exactly once

def output_of(reader):
    rows = [*OUTPUTS[reader.way.output](reader.to)]
    check_none(f"{reader.name}: records out of order", (
        after for history in grouped(rows, lambda row: (row[0], place(row[1]))).values()
        for (_, before), (_, after) in zip(history, history[1:]) if after.offset <= before.offset))
    return [record for _, record in rows]


def check_replay(truth, team):
    way, stored = team[0].way, stored_resets(team)
    records, lost = [record for reader in team for record in output_of(reader)], passed_over(stored)
    if way.output == "segment":  # it has whole batches, also one with the log start inside
        records = [r for r in records if r[:3] not in lost or r not in truth.committed]
    check_delivered(truth, team, records, lost)
    check_none(f"{way.name}: records that are written twice",
               (record for record, n in collections.Counter(records).items() if n > 1))
    check_none(f"{way.name}: records that are both written and lost",
               (record for record in records if record[:3] in lost))
    check_none(f"{way.name}: records that were truncated without a reset", (
        record for record in filter(truth.is_truncated, records)
        if not any(reset.after <= record.offset < reset.before for reset in stored)))
    check_count(team, "delivered", records, way.topics)
    check_accounts(truth, team)


# ---- The verdict

def check_team(truth, team):
    for reader in team:
        check_runs(truth, reader)
    (check_read if team[0].way.output == "stdout" else check_replay)(truth, team)


def check_effects(folder):
    """A run whose disturbances had no effect proves nothing."""
    sleeper = readers_of(folder, SLEEPER)
    effects = {"truncation": stored_resets(readers_of(folder, WITNESS)),
               "deletion": counted(sleeper, "lost"), "compaction": counted(sleeper, "absent")}
    check_none("effects that krc did not see", (name for name in effects if not effects[name]))
    check_none("groups in which Java's member read nothing", (
        name for name in PROTOCOLS if not any(lines(f"{folder}/readers/read-{name}.java.*"))))


def show(what, kinds):
    counts = collections.Counter(kinds)
    print(f"ledger: {sum(counts.values())} {what}:",
          ", ".join(f"{n} {kind}" for kind, n in counts.most_common()))


def judge(folder):
    passed, failed, truth = common.passed, common.failed, Truth(folder)
    truth.check()
    teams = [readers_of(folder, way) for way in WAYS]
    for team in teams:
        attempt(f"ledger: the output of {team[0].way.name}", check_team, truth, team)
    check_effects(folder)
    said = "".join(map(messages, teams))
    show("transactions", truth.states.values())
    show("disturbances", (line.split()[2] for line in lines(f"{folder}/schedule")))
    show("reports", [*(f"resets in {reset.topic}" for reset in resets(said)),
                     *("misjudged offsets" for _ in misjudged(said))])
    passed, failed = common.passed - passed, common.failed - failed
    print(f"ledger: {passed + failed} verdicts, {failed} failures", flush=True)
