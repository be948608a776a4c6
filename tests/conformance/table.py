"""The conformance table: what krc does in each situation, in every way to run it.

A row lists what happens, and each Run gives the status and the whole output afterwards.  "a0:0-9"
means the offsets 0 to 9 in partition 0 of the topic a, and "A0:0-9" the same after that topic was
recreated.  Take an outcome from the manual, never from what krc does.  README.md says more.
"""

from runs import (
    ANY, ANY_ERROR, FAILED, INCOMPLETE, KILLED, LOST, OK, RECREATED, REFUSED, After, Before,
    Earlier, Idle, Run, Verify, address_changes_cluster, cluster_dies, cluster_hangs,
    connections_break, krc_is_killed,
)
from scene import Row
from steps import (
    AddPartition, AnotherMember, CommitTransaction, Create, Delete, Deny, Expire, Grant,
    MoveToAnotherCluster, Only, SetGroup, Skip, StartSecondBroker, StopSecondBroker, Wait, Write,
    hour,
)
from ways import LATEST

# Reasons that several rows share.
ONLY_REPLAYS = Only("replay", "only a replay's output remembers its range")
ONLY_GROUP_STARTS = Only("member, read, sql", "alone, a replay or a backup ignores its group")
NO_BACKUP_START = Skip("backup", "a backup saves whole logs, wherever its group is")
NO_LIST = Skip("c-list alone", "the program lists the partitions, so it meets the error itself")
AT_LEAST_ONCE = Skip("read", "a reader repeats the records that it could not commit")
GROUP_FORGETS = Skip("read", "a group does not record how many partitions its topic had")
ONLY_ARCHIVES = Only("replay", "readers and backups continue in a recreated topic")

STUCK = ("transaction.stuck.ms=1000", "window.wait.ms=1000")
CONSUMERS_WAIT = "a consumer waits for its topics, and then reports an incomplete end"
BACKUP_FAILS = "a backup that has not saved a partition has failed"


def gives_up(fault):
    run = Run(INCOMPLETE, "a0:0-9", group=ANY, timeout=5, meanwhile=[After("a0:0-9"), fault])
    run.but("member, read, sql", "its commit to the group may fail first", status=ANY_ERROR)
    run.but("member replay, member backup", "another member may have its partition", records=ANY)
    return run.but("backup", BACKUP_FAILS, status=FAILED)


def later_topic(**start):
    """The topic b is created between two runs.  Only a wider pattern selects the old topic c."""
    yield from (Create("a"), Create("c"), Write("a0:0-9 c0:0-2"))
    yield Earlier(OK, "", group=ANY, topics="^a|b", **start)
    yield from (Create("b"), Write("a0:10 b0:0-1 b0:2-6"), Expire("b0:0-1"))
    yield Run(OK, "a0:10 b0:2-6", topics="^a|b", says="", **start)
    yield Run(OK, "a0:10 b0:2-6", group=ANY, topics="^a|b|c", says="", **start)


# fmt: off
ROWS = [
    # ---- Sound runs

    Row("healthy", "Each run adds the new committed records, and is silent.",
        Create(partitions=2), Write("a0:0-9 a1:0-4"), Write("a0:10-12", then="abort"),
        Write("a0:14-15 a1:5", then="commit"),
        Run(OK, "a0:0-9 a0:14-15 a1:0-5", group="a0:17 a1:7", properties=("strict=true",)),
        Run(OK, "a0:0-9 a0:14-15 a1:0-5", group="a0:17 a1:7"),
        Write("a1:7-9"),
        Run(OK, "a0:0-9 a0:14-15 a1:0-5 a1:7-9", group="a0:17 a1:10"),
        Verify(0)),

    Row("empty", "An empty topic is no error.",
        Create(),
        Run(OK, ""),
        Write("a0:0-4"),
        Run(OK, "a0:0-4")),

    Row("follow", "A follower that is stopped commits what it has read.",
        Create(), Write("a0:0-9"),
        Run(OK, "a0:0-14", follow=True, meanwhile=[Idle("a0:0-9"), Write("a0:10-14")]),
        Write("a0:15-19"),
        Run(OK, "a0:0-19")),

    Row("killed", "After a kill, the next run completes the output, with each record once.",
        AT_LEAST_ONCE, Create(), Write("a0:0-9 a0:10-14 a0:15-19"),
        Earlier(KILLED, ANY, meanwhile=[After("a0:0-9"), krc_is_killed]),
        Run(OK, "a0:0-19", says=""),
        Verify(0)),

    Row("reconnect", "Connections that break once, as in a rolling restart, cause no alarm.",
        Create(), Write("a0:0-9 a0:10-14 a0:15-19"),
        Run(OK, "a0:0-19", meanwhile=[After("a0:0-9"), connections_break])),

    # ---- Retention

    Row("retention-before-first-run", "Records that were deleted before the first run are no loss.",
        Create(), Write("a0:0-4 a0:5-19"), Expire("a0:0-4"),
        Run(OK, "a0:5-19"),
        Verify(0)),

    Row("retention-between-runs", "Unread records that were deleted are a loss, reported once.",
        Create(), Write("a0:0-9"),
        Earlier(OK, "a0:0-9"),
        Write("a0:10-14 a0:15-19"), Expire("a0:0-14"),
        Run(LOST, "a0:0-9 a0:15-19", says="10 to 14"),
        Run(OK, "a0:0-9 a0:15-19")),

    Row("retention-is-remembered", "Without --new-losses-only, later runs report a loss again.",
        Only("replay", "only a replay has that option"), Create(), Write("a0:0-9"),
        Earlier(OK, "a0:0-9"),
        Write("a0:10-14 a0:15-19"), Expire("a0:0-14"),
        Earlier(LOST, "a0:0-9 a0:15-19", new_losses_only=False),
        Run(LOST, "a0:0-9 a0:15-19", new_losses_only=False)
        .but("python", "LostError is for the losses that this call has found", status=OK, says=""),
        Verify(3)),

    Row("retention-at-first-fetch", "Retention just after the look-up of the start is no loss.",
        Create(), Write("a0:0-4 a0:5-19"),
        Run(OK, "a0:5-19", meanwhile=[Before("Fetch"), Expire("a0:0-4")])
        .but("sql", "it stores its first start before it fetches", status=LOST, says="0 to 4"),
        Verify(0)),

    Row("retention-at-stored-offset", "At a stored offset, that same race is a loss.",
        Create(), Write("a0:0-9"),
        Earlier(OK, "a0:0-9"),
        Write("a0:10-14 a0:15-19"),
        Run(LOST, "a0:0-9 a0:15-19", meanwhile=[Before("Fetch"), Expire("a0:0-14")])),

    Row("retention-at-added-partition", "In an added partition, that same race is a loss.",
        GROUP_FORGETS, Create(), Write("a0:0-9"),
        Earlier(OK, "a0:0-9"),
        AddPartition(), Write("a1:0-3 a1:4-6"),
        Run(LOST, "a0:0-9 a1:4-6", meanwhile=[Before("Fetch"), Expire("a1:0-3")])),

    Row("retention-during-run", "Retention that overtakes a run is a loss.",
        Create(), Write("a0:0-9 a0:10-14 a0:15-19"),
        Run(LOST, "a0:0-9 a0:15-19", meanwhile=[After("a0:0-9"), Expire("a0:0-14")])),

    # ---- The group's offsets

    Row("group-offset", "Without a position in its output, a member starts at the group's offset.",
        NO_BACKUP_START, Create(), Write("a0:0-99"), SetGroup("a0:60"),
        Run(OK, "a0:60-99")
        .but("replay alone, table", "only a member uses the group's offsets", records="a0:0-99")
        .but("replay python alone", "Python has no -q, so it logs that it ignores the group",
             says="keeps its own offsets"),
        Write("a0:100-104"),
        Run(OK, "a0:60-104")
        .but("replay alone", "it has started at the beginning", records="a0:0-104")),

    Row("group-offset-deleted", "If retention has passed that offset, records are lost.",
        ONLY_GROUP_STARTS, NO_BACKUP_START,
        Create(), Write("a0:0-99"), SetGroup("a0:60"), Expire("a0:0-69"),
        Run(LOST, "a0:70-99", says="60 to 69"),
        Run(OK, "a0:70-99")),

    Row("group-offset-beyond-end", "A member says how to move an offset that the log lacks.",
        Only("member replay", "the others ignore the group, or reset their position"),
        Create(), Write("a0:0-9"), SetGroup("a0:50"),
        Run(FAILED, "", group="a0:50", says="krc offsets reset -g .* --to-earliest"),
        SetGroup("a0:0"),
        Run(OK, "a0:0-9")),

    Row("group-offset-rewound", "An output that has a position keeps it.",
        Only("member bucket, sql", "elsewhere the group decides which output has a record"),
        Create(), Write("a0:0-9"),
        Earlier(OK, "a0:0-9"),
        Write("a0:10-14"), SetGroup("a0:3"),
        Run(OK, "a0:0-14", says="")),

    Row("group-takes-over", "A replay that becomes a member continues its output.",
        Skip("directory jsonl", "a member's files have their first offset in their names"),
        Create(), Write("a0:0-9"),
        Earlier(OK, "a0:0-9", join=False),
        Write("a0:10-14"),
        Run(OK, "a0:0-14")),

    Row("group-assigns-nothing", "A member that is assigned nothing succeeds.",
        Only("member replay, member read c", "the others are no members, or have no end"),
        Create(), Write("a0:0-9"), AnotherMember(),
        Run(OK, "", says="")),

    # ---- Added partitions

    Row("added", "A partition that was added since the first run starts at offset 0.",
        Create(), Write("a0:0-9"),
        Earlier(OK, "a0:0-9"),
        AddPartition(), Write("a1:0-6"),
        Run(OK, "a0:0-9 a1:0-6")),

    Row("added-deleted", "Its deleted records are a loss.",
        GROUP_FORGETS, Create(), Write("a0:0-9"),
        Earlier(OK, "a0:0-9"),
        AddPartition(), Write("a1:0-3 a1:4-6"), Expire("a1:0-3"),
        Run(LOST, "a0:0-9 a1:4-6", says="0 to 3"),
        Run(OK, "a0:0-9 a1:4-6")),

    Row("added-after-empty-run", "That also holds if the first run found no records.",
        GROUP_FORGETS, Create(),
        Earlier(OK, ""),
        AddPartition(), Write("a1:0-3 a1:4-6"), Expire("a1:0-3"),
        Run(LOST, "a1:4-6", says="0 to 3")),

    Row("added-start-latest", "It starts at offset 0 although the start is the end of the log.",
        Create(), Write("a0:0-9"),
        Earlier(OK, "", start=LATEST),
        AddPartition(), Write("a0:10-11 a1:0-6"),
        Run(OK, "a0:10-11 a1:0-6", start=LATEST, says=""),
        AddPartition(), Write("a2:0-6"), Expire("a2:0-3"),
        Run(LOST, "a0:10-11 a1:0-6 a2:4-6", start=LATEST)),

    Row("added-start-relative", "It starts at offset 0 although the start is a relative time.",
        Create(), Write("a0:0-9", hourly=True),
        Earlier(OK, "a0:5-9", start=hour(4.5, relative=True)),
        AddPartition(), Write("a1:0-6", hourly=True),
        Run(OK, "a0:5-9 a1:0-6", start=hour(4.5, relative=True), says="")),

    Row("added-start-offset", "A fixed offset also applies to an added partition.",
        Create(), Write("a0:0-9"),
        Earlier(OK, "a0:5-9", start=5),
        AddPartition(), Write("a1:0-6"), Expire("a1:0-3"),
        Run(OK, "a0:5-9 a1:5-6", start=5)),

    Row("added-start-time", "A fixed time also applies to an added partition.",
        Create(), Write("a0:0-9", hourly=True),
        Earlier(OK, "a0:5-9", start=hour(5)),
        AddPartition(), Write("a1:0-6", hourly=True), Expire("a1:0-3"),
        Run(OK, "a0:5-9 a1:5-6", start=hour(5))),

    Row("added-group-offset", "A member starts an added partition at the group's offset.",
        Only("member replay, read", "the others take only a topic's first start from the group"),
        Create(), Write("a0:0-9"),
        Earlier(OK, "a0:0-9"),
        AddPartition(), Write("a1:0-6"), SetGroup("a1:5"), Expire("a1:0-3"),
        Run(OK, "a0:0-9 a1:5-6")),

    Row("added-while-following", "A follower reads an added partition from offset 0.",
        Create(), Write("a0:0-9"),
        Run(OK, "a0:0-9 a1:0-6", follow=True,
            meanwhile=[Idle("a0:0-9"), AddPartition(), Write("a1:0-6")])),

    # ---- Ranges

    Row("range-offsets", "A range has its start, but not its end.  A later end extends it.",
        Create(), Write("a0:0-99"),
        Run(OK, "a0:20-29", start=20, until=30),
        Run(OK, "a0:20-39", start=20, until=40),
        Run(OK, "a0:20-99")),

    Row("range-times", "So does a range of times.",
        Create(), Write("a0:0-71", hourly=True),
        Run(OK, "a0:24-47", start=hour(24), until=hour(48)),
        Run(OK, "a0:24-59", start=hour(24), until=hour(60))),

    Row("range-times-repeated", "Deleted offsets after a complete range are no loss for it.",
        Create(), Write("a0:0-71", hourly=True),
        Earlier(OK, "a0:24-47", start=hour(24), until=hour(48)),
        Expire("a0:0-59"),
        Run(OK, "a0:24-47", start=hour(24), until=hour(48)),
        Verify(0),
        Run(LOST, "a0:24-47 a0:60-65", start=hour(24), until=hour(66), says="48 to 59")),

    Row("range-end-time-repeated", "That also holds for a range that has only an end.",
        Create(), Write("a0:0-71", hourly=True),
        Earlier(OK, "a0:0-47", until=hour(48)),
        Expire("a0:0-59"),
        Run(OK, "a0:0-47", until=hour(48)),
        Verify(0),
        Run(LOST, "a0:0-47 a0:60-71", says="48 to 59")),

    Row("range-offsets-repeated", "That also holds for a range of offsets.",
        Create(), Write("a0:0-71"),
        Earlier(OK, "a0:24-47", start=24, until=48),
        Expire("a0:0-59"),
        Run(OK, "a0:24-47", start=24, until=48),
        Verify(0),
        Run(LOST, "a0:24-47 a0:60-65", start=24, until=66, says="48 to 59")),

    Row("range-start-offset-deleted", "Deleted records after a start offset are a loss.",
        Create(), Write("a0:0-19"), Expire("a0:0-9"),
        Run(LOST, "a0:10-19", start=5, says="5 to 9")),

    Row("range-start-expired", "A time range fails if retention has deleted its start.",
        Create(retention_hours=24), Grant("DESCRIBE_CONFIGS"),
        Write("a0:0-71", hourly=True), Expire("a0:0-29"),
        Run(INCOMPLETE, "a0:30-47", start=hour(24), until=hour(48)),
        Run(INCOMPLETE, "a0:30-47", start=hour(24), until=hour(48))),

    Row("range-start-proven", "A record from before the start proves that the range is complete.",
        Create(retention_hours=24), Write("a0:0-71", hourly=True), Expire("a0:0-19"),
        Run(OK, "a0:24-47", start=hour(24), until=hour(48), properties=("strict=true",))),

    Row("range-start-doubted", "Without the settings, trimmed partitions cause a warning.",
        Create(retention_hours=24), Write("a0:0-71", hourly=True), Expire("a0:0-29"),
        Run(OK, "a0:30-47", start=hour(24), until=hour(48), says="DescribeConfigs")),

    Row("range-start-doubted-strict", "With --strict, that doubt makes the run incomplete.",
        Create(retention_hours=24), Write("a0:0-71", hourly=True), Expire("a0:0-29"),
        Run(INCOMPLETE, "a0:30-47", start=hour(24), until=hour(48), properties=("strict=true",))),

    Row("range-start-quiet-partition", "One trimmed partition of three is only a note.",
        Create(partitions=3, retention_hours=24),
        Write("a0:0-71 a1:0-71 a2:0-71", hourly=True), Expire("a2:0-29"),
        Run(OK, "a0:24-47 a1:24-47 a2:30-47", start=hour(24), until=hour(48))),

    # ---- A range that contradicts the output

    Row("contradiction-hole", "A start offset that would leave a hole is refused.",
        ONLY_REPLAYS, Create(), Write("a0:0-99"),
        Earlier(OK, "a0:0-9", until=10),
        Run(REFUSED, "a0:0-9", start=60),
        Run(OK, "a0:0-99")),

    Row("contradiction-earlier-offset", "A start before the output's first offset is refused.",
        ONLY_REPLAYS, Create(), Write("a0:0-99"),
        Earlier(OK, "a0:60-69", start=60, until=70),
        Run(REFUSED, "a0:60-69", start=20)),

    Row("contradiction-earlier-time", "So is a time before the output's first record.",
        ONLY_REPLAYS, Create(), Write("a0:0-71", hourly=True),
        Earlier(OK, "a0:24-47", start=hour(24), until=hour(48)),
        Run(REFUSED, "a0:24-47", start=hour(12))),

    Row("contradiction-end", "An end that the output has already passed is refused.",
        ONLY_REPLAYS, Create(), Write("a0:0-71", hourly=True),
        Earlier(OK, "a0:0-47", until=48),
        Run(REFUSED, "a0:0-47", until=20),
        Run(REFUSED, "a0:0-47", until=hour(20))),

    Row("contradiction-none-if-relative", "A relative start continues the output.",
        ONLY_REPLAYS, Create(), Write("a0:0-47", hourly=True),
        Earlier(OK, "a0:24-47", start=hour(23.5, relative=True)),
        Write("a0:48-71", hourly=True),
        Run(OK, "a0:24-71", start=hour(59.5, relative=True)),
        Run(OK, "a0:24-71", start=LATEST, says="")),

    # ---- Topics that are missing, denied, deleted or recreated

    Row("pattern", "A pattern selects the topics that match it, also those of later runs.",
        Create("a"), Create("c"), Write("a0:0-9 c0:0-2"),
        Run(OK, "a0:0-9", topics="^a|b"),
        Create("b"), Write("b0:0-4"),
        Run(OK, "a0:0-9 b0:0-4", topics="^a|b")),

    Row("pattern-later-topic", "A topic that a pattern gains is read from its log start.",
        ONLY_REPLAYS, *later_topic(start=LATEST)),

    Row("pattern-later-topic-member", "So it is for a member that starts at the end.",
        Only("member replay", "the others take their start from an option"),
        *later_topic(properties=("auto.offset.reset=latest",))),

    Row("pattern-later-topic-relative", "So it is with a relative start.",
        ONLY_REPLAYS, Create("a"), Write("a0:0-9", hourly=True),
        Earlier(OK, "a0:5-9", topics="^a|b", start=hour(4.5, relative=True)),
        Create("b"), Create("c"), Write("b0:0-6 c0:0-6", hourly=True),
        Run(OK, "a0:5-9 b0:0-6", topics="^a|b", start=hour(4.5, relative=True)),
        Run(OK, "a0:5-9 b0:0-6 c0:5-6", topics="a b c", start=hour(4.5, relative=True))),

    Row("pattern-matches-nothing", "A run fails if its only pattern matches nothing.",
        Run(FAILED, "", topics="^a|b", timeout=8)
        .but("read -command, sql", CONSUMERS_WAIT, status=INCOMPLETE)
        .but("read member", "a consumer that catches up gets a note", status=OK, says="matches")),

    Row("topic-missing", "A run fails if its only topic does not exist.",
        Run(FAILED, "", timeout=8).but("read -command, sql", CONSUMERS_WAIT, status=INCOMPLETE),
        Create(), Write("a0:0-9"),
        Run(OK, "a0:0-9")),

    Row("topic-missing-beside-another", "It reads the other topics first.",
        NO_LIST, Create("a"), Write("a0:0-9"),
        Run(INCOMPLETE, "a0:0-9", topics="a b", timeout=8, says=r"\bb\b")
        .but("backup", BACKUP_FAILS, status=FAILED),
        Create("b"), Write("b0:0-4"),
        Run(OK, "a0:0-9 b0:0-4", topics="a b")),

    Row("topic-denied-beside-another", "A denied topic counts like a missing one.",
        NO_LIST, Create("a"), Create("b"), Write("a0:0-9 b0:0-4"), Deny("b"),
        Run(INCOMPLETE, "a0:0-9", topics="a b", timeout=8, says="Read")),

    Row("topic-unreadable-beside-another", "Without Read, a replay fails after the other topics.",
        ONLY_REPLAYS, Create("a"), Create("b"), Write("a0:0-9 b0:0-4"), Deny("a", "READ"),
        Run(FAILED, "b0:0-4", topics="a b", timeout=8, says="Read")),

    Row("pattern-topic-denied", "A run is incomplete if a topic of its output is now denied.",
        Skip("read", "Kafka hides a group's offsets in a denied topic"),
        Create("a"), Create("b"), Create("c"), Write("a0:0-9 b0:0-4 c0:0"),
        Earlier(OK, "a0:0-9 b0:0-4 c0:0", topics="^a|b|c"),
        Deny("b"), Delete("c"), Write("a0:10-14 b0:5-9"),
        Run(INCOMPLETE, "a0:0-14 b0:0-4 c0:0", group="a0:15 b0:5", topics="^a|b|c",
            says=r"grant Read.*\^\(\?!(\\+Q)?b"),
        Run(OK, "a0:0-14 b0:0-4 c0:0", group="a0:15 b0:5", topics="^a|c")),

    Row("deleted-during-run", "If a named topic is deleted, the run finishes the others.",
        Create("a"), Create("b"), Write("a0:0-9 b0:0-4"),
        Run(INCOMPLETE, "a0:0-9", topics="a b", timeout=8,
            meanwhile=[Before("Fetch"), Delete("b")])),

    Row("deleted-while-joining", "A member notices that, too, if it happens while it joins.",
        Only("member", "only a member joins"), Create("a"), Create("b"), Write("a0:0-9 b0:0-4"),
        Run(INCOMPLETE, "a0:0-9", topics="a b", timeout=8,
            meanwhile=[Before("JoinGroup"), Delete("b")])
        .but("backup", "it looks its topics up again, and may find one missing", status=ANY_ERROR)),

    Row("deleted-while-following", "A follower keeps the records of a topic that is deleted.",
        Create("a"), Create("b"), Write("a0:0-9 b0:0-4"),
        Run(OK, "a0:0-12 b0:0-4", group="a0:13", topics="a b", follow=True, says="",
            meanwhile=[Idle("a0:0-9 b0:0-4"), Delete("b"), Write("a0:10-12")])),

    Row("deleted-while-following-pattern", "It also keeps them if a pattern selected the topic.",
        Create("a"), Create("b"), Write("a0:0-9 b0:0-4"),
        Run(OK, "a0:0-12 b0:0-4", group="a0:13", topics="^a|b", follow=True, says="",
            meanwhile=[Idle("a0:0-9 b0:0-4"), Delete("b"), Write("a0:10-12")]),
        Run(OK, "a0:0-12 b0:0-4", group="a0:13", topics="^a|b", says="")),

    Row("recreated-while-following", "A follower keeps its records, and commits none to the group.",
        ONLY_ARCHIVES, Create(), Write("a0:0-9"),
        Run(RECREATED, "a0:0-9", group="", follow=True,
            meanwhile=[Idle("a0:0-9"), Delete(), Create(), Write("A0:0-4")]),
        Run(RECREATED, "a0:0-9", group=""),
        Run(INCOMPLETE, "a0:0-9 A0:0-4", group="a0:5", new_history=True)),

    Row("recreated-with-new-history", "With --new-history, it continues in the new topic.",
        Create(), Write("a0:0-9"),
        Run(INCOMPLETE, "a0:0-9 A0:0-4", group="a0:5", follow=True, new_history=True,
            meanwhile=[Idle("a0:0-9"), Delete(), Create(), Write("A0:0-4")])),

    Row("recreated-between-runs", "A replay refuses a recreated topic without --new-history.",
        ONLY_ARCHIVES, Create(), Write("a0:0-9"),
        Earlier(OK, "a0:0-9"),
        Delete(), Create(), Write("A0:0-14"),
        Run(RECREATED, "a0:0-9", group=""),
        Run(INCOMPLETE, "a0:0-9 A0:0-14", group="a0:15", new_history=True),
        Run(OK, "a0:0-9 A0:0-14", group="a0:15")),

    # ---- Clusters that fail

    Row("foreign-broker", "A broker of another cluster ends the run, and gets no request.",
        Create(), Write("a0:0-9"),
        Run(REFUSED, "", network="foreign", says="cluster"),
        Run(OK, "a0:0-9")),

    Row("foreign-bootstrap", "A run with an end fails if its address changes its cluster.",
        Create(), Write("a0:0-9"),
        Run(REFUSED, "", network="switching", says="now have",
            meanwhile=[Before("Fetch"), address_changes_cluster]),
        Run(OK, "a0:0-9", says="")),

    Row("foreign-output", "An output is not continued from another cluster.",
        Skip("read", "a reader's offsets are in the cluster"), Create(), Write("a0:0-9"),
        Earlier(OK, "a0:0-9"),
        MoveToAnotherCluster(), Create(), Write("A0:0-14"),
        Run(REFUSED, "a0:0-9", group="", says="cluster")),

    Row("dead-at-start", "A run with an end fails if the cluster is dead.",
        Create(), Write("a0:0-9"),
        Run(FAILED, "", network="dead", timeout=1),
        Run(OK, "a0:0-9")),

    Row("dies-during-run", "If the cluster dies, the run keeps what it has read, and fails.",
        Create(), Write("a0:0-9 a0:10-14 a0:15-19"),
        gives_up(cluster_dies),
        AT_LEAST_ONCE,
        Run(OK, "a0:0-19")),

    Row("hangs-during-run", "The same holds if the cluster stops responding.",
        Create(), Write("a0:0-9 a0:10-14 a0:15-19"),
        gives_up(cluster_hangs),
        AT_LEAST_ONCE,
        Run(OK, "a0:0-19")),

    Row("leader-gone", "If a partition has no leader, the run reads the others, and fails.",
        StartSecondBroker(), Create(leaders=(1, 2)), Write("a0:0-9 a1:0-4"), StopSecondBroker(),
        Run(INCOMPLETE, "a0:0-9", timeout=5)
        .but("backup", BACKUP_FAILS, status=FAILED)
        .but("sql", "it stores the first start of a whole topic, or none", records=""),
        StartSecondBroker(),
        Run(OK, "a0:0-9 a1:0-4"),
        on_spare=True),

    # ---- Open transactions

    Row("transaction-young", "A run stops before a young transaction, without an alarm.",
        Create(), Write("a0:0-9"), Write("a0:10-11", then="stay open"), Write("a0:12-14"),
        Run(OK, "a0:0-9", properties=("strict=true",)),
        Verify(0),
        CommitTransaction(),
        Run(OK, "a0:0-14", group="a0:16")),

    Row("transaction-stuck", "A run is incomplete if a stuck transaction hides records.",
        Create(), Write("a0:0-9"), Write("a0:10-11", then="stay open"),
        Write("a0:12-14", then="commit"), Wait(2),
        Run(INCOMPLETE, "a0:0-9", properties=STUCK, says="transaction")
        .but("backup", "its restore point saves the hidden records", status=OK, says=None),
        CommitTransaction(),
        Run(OK, "a0:0-14", group="a0:17")),

    Row("transaction-within-timeout", "An old transaction is young within its own timeout.",
        Create(), Grant("DESCRIBE", topic=None), Write("a0:0-9"),
        Write("a0:10-11", then="stay open"), Write("a0:12-14", then="commit"), Wait(2),
        Run(OK, "a0:0-9", properties=STUCK)),

    Row("transaction-hides-nothing", "An old transaction is harmless if no record follows it.",
        Create(), Write("a0:0-9"), Write("a0:10-11", then="stay open"), Wait(2),
        Run(OK, "a0:0-9", properties=STUCK)),

    Row("transaction-hides-range", "A time range is incomplete while a transaction hides a part.",
        Create(), Write("a0:0-9", hourly=True), Write("a0:10-11", hourly=True, then="stay open"),
        Write("a0:12-29", hourly=True),
        Run(INCOMPLETE, "a0:0-9", until=hour(20), properties=("window.wait.ms=1000",)),
        CommitTransaction(),
        Run(OK, "a0:0-19", until=hour(20))),

    Row("transaction-outlasts-limit", "The wait for that transaction is no lack of progress.",
        Only("command sqlite, command read", "each cell takes half a minute"),
        Create(), Write("a0:0-9", hourly=True), Write("a0:10-11", hourly=True, then="stay open"),
        Run(INCOMPLETE, "a0:0-9", until=hour(20), timeout=5, properties=("window.wait.ms=28000",),
            says="transaction at offset 10 hides")),
]
# fmt: on
