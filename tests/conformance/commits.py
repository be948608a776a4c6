"""The rows about commits.  Each leads to an occasion, whose outcomes are in commits.txt."""

from pathlib import Path

from programs import Await, Call, Commit, Follow, Look, Start, Stored, TryCall
from scene import Row
from steps import AnotherMember, Create, Expire, Only, Skip, Write
from ways import ONLOOKERS, PROGRAMS


def read_table():
    """The columns of commits.txt by their names.  Each maps a kind of program to its outcome."""
    text = Path(__file__).with_name("commits.txt").read_text()
    lines = [line.split() for line in text.splitlines() if line and not line.startswith("#")]
    (_, _, _, _, *names), *lines = lines
    outcomes = {tuple(line[:4]): dict(zip(names, line[4:], strict=True)) for line in lines}
    assert sorted(outcomes) == sorted({way.kind for way in PROGRAMS}), "the kinds of commits.txt"
    return {name: {kind: its[name] for kind, its in outcomes.items()} for name in names}


COLUMNS = read_table()


def occasion(name, rule, *steps, partition="a0"):
    """The topic b is only for a transactional member, which joins with it first."""
    stored = Stored(COLUMNS[name], partition)
    row = Row(f"commits-{name}", rule, Create("b"), *steps, stored, ways=PROGRAMS)
    for way in PROGRAMS:
        assert row.applies_to(way) == (COLUMNS[name][way.kind] != "."), (name, way)
    return row


TEN_RECORDS = Create(), Write("a0:0-1 a0:2-4 a0:5 a0:6-9")
TIMER, LATEST = "auto.commit.interval.ms=100", "auto.offset.reset=latest"
LAST_RECORD = "record <a0:9>"

# No program can get the records of an open transaction before they are deleted.
LOSE_10_TO_14 = Write("a0:10-14", then="stay open"), Expire("a0:0-14")
EARLIER_RUN = Start(), Call("take 1"), Commit("a0:2"), Call("close")

ONLY_MEMBERS = Only("member", "only a member has rebalances")
NO_MEMBERS = Skip("member", "a member takes its start from the group, and has no `until`")
NO_CONFLUENT = Skip("confluent", "confluent-kafka has no end of reading")


def at_work(*properties, **how):
    """The program has got two of ten records.  If it commits by itself, it has committed them."""
    start = Start(*properties, **how)
    return *TEN_RECORDS, start, Call("take 1"), Commit("a0:2", ways="asked, manual")


# fmt: off
ROWS = [
    # ---- Finished work

    occasion("commit", "The program holds record 5, and calls krc_commit.",
        *at_work(), Call("take 5", "commit")),

    occasion("timer", "The program has finished ten records, and the interval passes.",
        *at_work(TIMER), Follow(LAST_RECORD)),

    occasion("look", "The timer runs in a program that started at KRC_EARLIEST.",
        NO_MEMBERS, *TEN_RECORDS, Start(TIMER, how="subscribe-from-earliest"), Follow(LAST_RECORD)),

    occasion("revoke", "The program has finished ten records, and another member takes over.",
        ONLY_MEMBERS, *at_work(), Follow(LAST_RECORD), AnotherMember()),

    occasion("end", "The program reads ten records, which brings it to KRC_PRESENT_END.",
        NO_MEMBERS, NO_CONFLUENT, *at_work(how="subscribe-to-end"), Follow("ended")),

    occasion("stop", "The program holds record 5, calls krc_stop, and asks for the next record.",
        NO_CONFLUENT, *at_work(), Call("take 5", "stop"), Follow("ended")),

    occasion("leave", "The program holds record 5, and calls krc_leave, unsubscribe or unassign.",
        *at_work(), Call("take 5"), TryCall("leave")),

    occasion("close", "The program holds record 5, and closes the consumer.",
        *at_work(), Call("take 5", "close")),

    # ---- Losses

    occasion("told", "Ten records are finished, 10 to 14 are lost, and the program calls no more.",
        *at_work(), Follow(LAST_RECORD), Call("finish"), *LOSE_10_TO_14, Call("meet-loss")),

    occasion("quit", "Ten records are finished, 10 to 14 are lost, and the program closes.",
        *at_work(), Follow(LAST_RECORD), Call("finish"), *LOSE_10_TO_14,
        Call("meet-loss", "close")),

    occasion("loss", "Ten records are finished, 10 to 14 are lost, and the program continues.",
        *at_work(), Follow(LAST_RECORD), *LOSE_10_TO_14, Await("lost")),

    occasion("step", "Ten records are committed, 10 to 14 are lost, and the program continues.",
        *at_work(), Follow(LAST_RECORD), Commit("a0:10"), *LOSE_10_TO_14, Follow("lost")),

    occasion("gone", "An earlier run has committed 2, and the remaining records are lost.",
        *TEN_RECORDS, *EARLIER_RUN, Expire("a0:0-9"), Start(), Follow("lost")),

    occasion("resume", "The offset is 2.  The program loses 2 to 4, finishes 5 to 9, and closes.",
        Skip("txn, auto+txn", "its step over the loss is dropped if a record is delivered first"),
        *TEN_RECORDS, *EARLIER_RUN, Expire("a0:0-4"),
        Start(), Follow("lost", LAST_RECORD), Call("close")),

    # ---- Other positions that krc chooses

    occasion("latest", "The program has no offset, and `latest` starts it at 10.",
        *TEN_RECORDS, Start(LATEST), Follow("caught up a0")),

    occasion("idle", "The program has no offset, and `earliest` starts it at 10, which is the end.",
        *TEN_RECORDS, Expire("a0:0-9"), Start(), Follow("caught up a0")),

    occasion("other", "`latest` starts a partition at 10, and the program commits another one.",
        Create(partitions=2), Write("a0:0-9 a1:0-9"),
        Start(LATEST), Follow("caught up a0", "caught up a1"),
        Write("a0:10"), Await("record <a0:10>"), Commit("a0:11"), partition="a1"),

    occasion("markers", "Ten records are committed, 10 to 12 are aborted, and the program closes.",
        *at_work(), Follow(LAST_RECORD), Commit("a0:10"), Write("a0:10-11", then="abort"),
        Follow("caught up a0 at 13"), Call("close")),

    Row("commits-onlooker", "A store keeps the start of `latest` for a program that never commits.",
        Create(), Write("a0:0-9"), Look(""), Write("a0:10-31"), Look("a0:10-31"), ways=ONLOOKERS),
]
# fmt: on
