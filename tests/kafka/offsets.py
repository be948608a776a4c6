"""Compares committed offsets with Kafka's own tool, on a broker and on its folder."""
import csv
import json
import re
import subprocess
import tempfile

import tools
from common import attempt, check, differ, krc, run
from kafka import Broker, Helper
from processes import java, start, wait_until

TOPICS = {"plain": 3, "with.dots_and-dashes": 2, "twenty-five-letters-long-x": 1}
COUNTS = {(topic, partition): 100 + 10 * i
          for i, (topic, partition) in enumerate((t, p) for t in TOPICS for p in range(TOPICS[t]))}
GROUPS = ["g", "two words", 'a "quoted", one']  # the names that CSV is about


def kafka_groups(bootstrap, *arguments):
    """The output of kafka-consumer-groups.sh."""
    return tools.tool(tools.GROUPS, "--bootstrap-server", bootstrap, *arguments)


def kafka_export(bootstrap, group):
    return kafka_groups(bootstrap, "--reset-offsets", "--to-current", "--export", "--all-topics",
                        "--dry-run", "--group", group)


def rows(text):
    return sorted(tuple(row) for row in csv.reader(text.splitlines()) if row)


def listed(*place):
    """The output of krc, by TOPIC, PARTITION."""
    lines = krc("offsets", "list", "-J", *place).splitlines()
    return {(row["topic"], row["partition"]): row for row in map(json.loads, lines)}


def committed(rows_of):
    return {place: row["committedOffset"] for place, row in rows_of.items()}


def begin(helper):
    for topic, partitions in TOPICS.items():
        helper("create", topic, partitions)
    for (topic, partition), count in COUNTS.items():
        helper("send", topic, partition, 0, count, 8)


def check_numbers(bootstrap, helper):
    """Compares each number in Kafka's description."""
    for i, (topic, partition) in enumerate(COUNTS):
        helper("commit", "g", topic, partition, 7 * i)
    want = {}
    for line in kafka_groups(bootstrap, "--describe", "--group", "g").splitlines():
        words = line.split()
        if words and words[0] == "g":
            want[words[1], int(words[2])] = [int(word) for word in words[3:6]]
    got = listed("-b", bootstrap, "-g", "g")
    check("committed offsets, ends and lag", differ(
        sorted(want.items()), sorted((place, [row["committedOffset"], row["highWatermark"],
                                              row["lag"]]) for place, row in got.items())))
    exact = [json.loads(line) for line in krc("offsets", "lag", "--exact", "-J", "-b", bootstrap,
                                              "-g", "g").splitlines()]
    check("the records that are left", differ(
        [row["lag"] for row in exact], [row["lagRecords"] for row in exact]))


def check_csv(folder, bootstrap):
    """Each tool imports what the other one exports, whatever the name of the group is."""
    exported = krc("offsets", "export", "-b", bootstrap, "-g", "g").decode()
    check("krc's export and Kafka's", differ(rows(kafka_export(bootstrap, "g")), rows(exported)))
    for group in GROUPS[1:]:
        with open(f"{folder}/krc.csv", "w") as file:
            file.write(exported)
        kafka_groups(bootstrap, "--reset-offsets", "--from-file", f"{folder}/krc.csv",
                     "--execute", "--group", group)
        check(f"Kafka took krc's offsets for {group}", differ(
            rows(exported), rows(krc("offsets", "export", "-b", bootstrap, "-g",
                                     group).decode())))
    everything = kafka_groups(bootstrap, "--reset-offsets", "--to-current", "--export",
                              "--all-topics", "--dry-run", "--all-groups")
    check("of all groups", differ(
        rows(everything), rows(krc("offsets", "export", "-b", bootstrap).decode())))
    with open(f"{folder}/krc.csv", "w") as file:
        file.write(krc("offsets", "export", "-b", bootstrap).decode())
    named = [word for group in GROUPS for word in ("--group", group)]
    kafka_groups(bootstrap, "--delete", *named)
    check("the groups are gone", krc("offsets", "export", "-b", bootstrap).decode().strip() or None)
    kafka_groups(bootstrap, "--reset-offsets", "--from-file", f"{folder}/krc.csv", "--execute",
                 *named)
    check("Kafka took all of krc's", differ(rows(everything), rows(
        krc("offsets", "export", "-b", bootstrap).decode())))
    with open(f"{folder}/kafka.csv", "w") as file:
        file.write(everything)
    run("offsets", "import", "--store", f"{folder}/store", f"{folder}/kafka.csv").expect(0)
    check("through a store", differ(rows(everything), rows(
        krc("offsets", "export", "--store", f"{folder}/store").decode())))
    with open(f"{folder}/one.csv", "wb") as file:
        file.write(krc("offsets", "export", "--store", f"{folder}/store", "-g", "two words"))
    run("offsets", "import", "-b", bootstrap, "-g", "came back", f"{folder}/one.csv").expect(0)
    check("and back into a cluster", differ(
        rows(exported), rows(kafka_export(bootstrap, "came back"))))


def planned(text):
    """TOPIC, PARTITION and the new offset in krc's table."""
    return sorted((row[1], row[2], row[4]) for row in map(str.split, text.splitlines()[1:]))


def check_targets(bootstrap):
    """Each kind of target means the same as in Kafka's tool, also a shift past a log's end."""
    for target in (["--to-earliest"], ["--to-latest"], ["--to-current"], ["--to-offset", "95"],
                   ["--shift-by", "-10"], ["--shift-by", "95"], ["--by-duration", "PT1H"],
                   ["--by-duration", "PT0S"], ["--to-datetime", "2001-02-03T04:05:06.789"]):
        want = kafka_groups(bootstrap, "--reset-offsets", *target, "--export", "--all-topics",
                            "--dry-run", "--group", "g")
        got = krc("offsets", "reset", *target, "-b", bootstrap, "-g", "g").decode()
        check(f"reset {' '.join(target)}", differ(
            [row for row in rows(want) if len(row) == 3], planned(got)))  # without warnings


def check_reset(bootstrap):
    """krc first shows the plan; after --execute, Kafka's tool shows the same."""
    before = listed("-b", bootstrap, "-g", "g")
    run("offsets", "reset", "-b", bootstrap, "-g", "g", "--to-latest").expect(0)
    check("a dry run changes nothing", differ([before], [listed("-b", bootstrap, "-g", "g")]))
    run("offsets", "reset", "-b", bootstrap, "-g", "g", "--to-latest", "--execute").expect(0)
    want = sorted((t, str(p), str(count)) for (t, p), count in COUNTS.items())
    check("reset to latest", differ(want, rows(kafka_export(bootstrap, "g"))))
    run("offsets", "reset", "-b", bootstrap, "-g", "g", "-t", "plain:1", "--shift-by", "-30",
        "--execute").expect(0)
    check("one of them shifted", differ([COUNTS["plain", 1] - 30], [
        committed(listed("-b", bootstrap, "-g", "g"))["plain", 1]]))
    run("offsets", "list", "-b", bootstrap, "-g", "nobody").expect(1).expect_word(
        "the cluster has no group nobody")


def check_accidents(folder, bootstrap, helper):
    """What would skip records by accident, or have no effect, is refused or left alone."""
    group = ("-b", bootstrap, "-g", "careful")
    helper("commit", "careful", "plain", 0, 10)
    with open(f"{folder}/far.csv", "w") as file:
        file.write("plain,0,5000\n")
    run("offsets", "import", *group, f"{folder}/far.csv").expect(1).expect_word("beyond the end")
    run("offsets", "reset", *group, "--to-datetime", "2999-01-01", "--execute").expect(2)
    run("offsets", "reset", *group, "--by-duration", "PT0S", "--rewind-only", "--execute").expect(0)
    check("nothing has moved", differ([{("plain", 0): 10}], [committed(listed(*group))]))
    run("offsets", "reset", *group, "--to-earliest", "--execute").expect(0)
    check("all partitions of the topic", differ([{("plain", p): 0 for p in range(TOPICS["plain"])}],
                                                [committed(listed(*group))]))
    store = f"{folder}/copied.db"
    run("read", *group, "-t", "plain", "-e", "--store", store, "--commit").expect(0)
    run("offsets", "reset", *group, "--to-earliest", "--execute").expect(1).expect_word(
        f"--store {store}")
    run("offsets", "delete", *group, "--execute").expect(0)


def summaries(*place):
    """The output of krc offsets groups, by name."""
    return {row["group"]: row for row in map(json.loads, krc(
        "offsets", "groups", "-J", *place).splitlines())}


def check_summaries(bootstrap, group):
    """krc offsets groups, and what Kafka's tool says of all groups and of this one's lag."""
    got = summaries("-b", bootstrap)
    states = {row[0]: row for row in re.findall(
        r"^(\S.*?) +\S+:\d+ +\((\d+)\) +(\S+) +(\S+) +(\d+) *$", kafka_groups(
            bootstrap, "--describe", "--all-groups", "--state"), re.M)}
    check("groups, their states", differ(sorted(states.values()), sorted(
        (row["group"], str(row["coordinator"]), row["assignor"] or "-", row["state"],
         str(row["members"])) for row in got.values())))
    types = re.findall(r"^(\S.*?) +(Classic|Consumer) +(\S+) *$", kafka_groups(
        bootstrap, "--list", "--type", "--state"), re.M)
    check("groups, their types", differ(sorted(types), sorted(
        (row["group"], row["type"].capitalize(), row["state"]) for row in got.values())))
    lags = [int(row[5]) for row in map(str.split, kafka_groups(
        bootstrap, "--describe", "--group", group).splitlines()) if row and row[0] == group]
    check(f"the lag of {group}", differ([sum(lags)], [got[group]["lag"]]))


def kafka_member(folder, bootstrap, group, protocol):
    """Kafka's console consumer."""
    properties = f"{folder}/{group}.properties"
    with open(properties, "w") as file:
        file.write(f"group.protocol={protocol}\nclient.id=busy\nauto.offset.reset=earliest\n"
                   "auto.commit.interval.ms=100\n")
    return start(*java("200m", "org.apache.kafka.tools.consumer.ConsoleConsumer",
                       "--bootstrap-server", bootstrap, "--topic", "plain", "--group", group,
                       "--command-config", properties), stdin=subprocess.DEVNULL,
                 stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def check_deletion_beside_a_member(folder, bootstrap, helper, protocol):
    """As with Kafka's tool, the offsets of a topic that no member reads can be deleted."""
    def topics():
        return sorted({topic for topic, _ in listed("-b", bootstrap, "-g", group)})
    group, (_, old, older) = f"has-old-topics-{protocol}", TOPICS
    for topic in TOPICS:
        helper("commit", group, topic, 0, 3)
    member = kafka_member(folder, bootstrap, group, protocol)
    wait_until("its commits", lambda: listed("-b", bootstrap, "-g", group)["plain", 0]
               ["committedOffset"] == COUNTS["plain", 0])
    delete = "offsets", "delete", "-b", bootstrap, "-g", group, "--execute", "-t", old
    run(*delete, "-t", "plain").expect(1).expect_word("subscribed to topic plain")
    check(f"a refused deletion deletes nothing, {protocol}", differ(sorted(TOPICS), topics()))
    run(*delete).expect(0)
    kafka_groups(bootstrap, "--delete-offsets", "--group", group, "--topic", older)
    check(f"both tools delete beside a member, {protocol}", differ(["plain"], topics()))
    member.terminate()
    member.wait()
    wait_until("its end", lambda: summaries("-b", bootstrap)[group]["members"] == 0)
    run("offsets", "delete", "-b", bootstrap, "-g", group, "--execute").expect(0)


def check_members(folder, bootstrap, protocol):
    """A group with members is not changed, and the error names them."""
    group = f"at-work-{protocol}"
    member = kafka_member(folder, bootstrap, group, protocol)
    want = {("plain", p): COUNTS["plain", p] for p in range(3)}
    wait_until("its commits", lambda: run("offsets", "list", "-b", bootstrap, "-g", group)
               .status == 0 and committed(listed("-b", bootstrap, "-g", group)) == want)
    before = listed("-b", bootstrap, "-g", group)
    described = {int(row[2]): row[3:] for row in map(str.split, kafka_groups(
        bootstrap, "--describe", "--group", group).splitlines()) if row and row[0] == group}
    check(f"who has what, {protocol}", differ(sorted(described.items()), sorted(
        (p, [str(row["committedOffset"]), str(row["highWatermark"]), str(row["lag"]),
             row["memberId"], row["host"], row["clientId"]]) for (_, p), row in before.items())))
    check(f"at work, {protocol}", differ(["Stable"] * 3,
                                         [row["groupState"] for row in before.values()]))
    check_summaries(bootstrap, group)
    check_summaries(bootstrap, "g")
    shown = ["has active members", "busy", "/127.0.0.1", before["plain", 0]["memberId"]]
    for arguments, status in ((["reset", "--to-earliest"], 0),
                              (["reset", "--to-earliest", "--execute"], 1),
                              (["import", "--dry-run", f"{folder}/one.csv"], 0),
                              (["import", f"{folder}/one.csv"], 1), (["export"], 0)):
        done = run("offsets", *arguments, "-b", bootstrap, "-g", group).expect(status)
        for word in shown:
            done.expect_word(word)
    check("nothing was changed", differ([want], [
        committed(listed("-b", bootstrap, "-g", group))]))
    member.terminate()
    member.wait()
    wait_until("its end", lambda: {"Empty"} == {
        row["groupState"] for row in listed("-b", bootstrap, "-g", group).values()})
    run("offsets", "reset", "-b", bootstrap, "-g", group, "--to-earliest", "--execute").expect(0)


def check_delete(folder, bootstrap, helper):
    """krc deletes a group, or its offsets of a topic; Kafka's tool shows what is left."""
    def left():
        return [row[0] for row in rows(kafka_export(bootstrap, "gone"))]
    for topic, partition in COUNTS:
        helper("commit", "gone", topic, partition, 3)
    some, everything = ["-g", "gone", "-t", "plain:0,1"], ["-g", "gone"]
    before = left()
    for which in (some, everything):
        run("offsets", "delete", "-b", bootstrap, *which).expect(0).expect_word("dry run")
    check("a plan deletes nothing", differ(before, left()))
    member = kafka_member(folder, bootstrap, "gone", "consumer")
    wait_until("a member", lambda: summaries("-b", bootstrap)["gone"]["members"] == 1)
    for which in (some, everything):
        run("offsets", "delete", "-b", bootstrap, *which, "--execute").expect(1).expect_word(
            "group gone has active members")
    member.terminate()
    member.wait()
    wait_until("its end", lambda: summaries("-b", bootstrap)["gone"]["members"] == 0)
    run("offsets", "delete", "-b", bootstrap, *some, "--execute").expect(0)
    check("offsets of two partitions are gone", differ(
        sorted([*COUNTS][2:]), sorted((row[0], int(row[1])) for row in rows(
            kafka_export(bootstrap, "gone")))))
    run("offsets", "delete", "-b", bootstrap, *everything, "--execute").expect(0)
    check("the group is gone", differ([], re.findall(
        r"^gone *$", kafka_groups(bootstrap, "--list"), re.M)))
    run("offsets", "delete", "-b", bootstrap, *everything, "--execute").expect(1).expect_word(
        "the cluster has no group gone")


def check_partly(folder, bootstrap):
    """If the broker rejects some offsets, the error names the committed ones."""
    path = f"{folder}/partly.json"
    with open(path, "w") as file:
        json.dump([{"group": group, "topic": "plain", "partition": p, "offset": 3,
                    "metadata": "m\0" * (5000 if (group, p) == ("partly", 1) else 10)}
                   for group in ("before", "partly") for p in range(3)], file)
    done = run("offsets", "import", "-b", bootstrap, path).expect(1)
    for word in ("plain-1: cannot commit offset 3", "OFFSET_METADATA_TOO_LARGE",
                 "committed of it: plain-0, plain-2; the groups that come before it were"):
        done.expect_word(word)
    for group, partitions in (("before", (0, 1, 2)), ("partly", (0, 2))):
        got = listed("-b", bootstrap, "-g", group)
        check(f"of {group}", differ([(p, 3, "m\0" * 10) for p in partitions], sorted(
            (p, row["committedOffset"], row["metadata"]) for (_, p), row in got.items())))
    with open(f"{folder}/nowhere.csv", "w") as file:
        file.write("plain,0,3\nnowhere,0,3\n")
    run("offsets", "import", "-b", bootstrap, "-g", "never", f"{folder}/nowhere.csv").expect(
        1).expect_word("the cluster has no partition nowhere-0")
    run("offsets", "list", "-b", bootstrap, "-g", "never").expect(1)
    run("compare", "-b", bootstrap, "--to-bootstrap-server", bootstrap, "-t", "plain").expect(
        1).expect_word("topic plain would be compared with itself")


SPOTS = {"earliest": "earliest", "latest": "latest", "max-timestamp": "maxTimestamp",
         "earliest-local": "earliestLocal", "latest-tiered": "latestTiered"}


def kafka_offsets(bootstrap, time):
    """The output of kafka-get-offsets.sh, by TOPIC, PARTITION; it leaves out what is not known."""
    lines = tools.tool("org.apache.kafka.tools.GetOffsetShell", "--bootstrap-server", bootstrap,
                       "--exclude-internal-topics", "--time", time).splitlines()
    rows_of = {(topic, int(partition)): int(offset) if offset else -1
               for topic, partition, offset in (line.split(":") for line in lines)}
    return {place: offset for place, offset in rows_of.items() if offset >= 0}


def spots(name, *arguments):
    """The same of krc offsets at."""
    lines = map(json.loads, krc("offsets", "at", "-J", *arguments).splitlines())
    return {(row["topic"], row["partition"]): row[name] for row in lines if row[name] is not None}


def check_at(bootstrap, helper):
    """krc offsets at and kafka-get-offsets.sh; times at which there is a record, as krc shows the
    end for others."""
    helper("create", "stamped", 2, "message.timestamp.type=LogAppendTime")
    helper("send", "stamped", 1, 0, 20, 8)
    helper("send", "stamped", 1, 0, 5, 8)
    helper("trim", "plain", 2, 40)
    helper("overlap", "twenty-five-letters-long-x", 0)
    for name, field in SPOTS.items():
        want = kafka_offsets(bootstrap, name)
        check(f"offsets at {name}", differ([want], [spots("offset", name, "-b", bootstrap)]))
        check(f"offsets at, {field}", differ([want], [spots(field, "-b", bootstrap)]))
    for time in (0, 1_000_000_000_000):
        want = kafka_offsets(bootstrap, time)
        got = spots("offset", f"@{time}", "-b", bootstrap)
        check(f"offsets at @{time}", differ([want], [{p: got[p] for p in want}]))


def check_open(bootstrap, helper):
    """Offsets in an open transaction do not count yet: krc shows the previous ones at once, and
    marks them."""
    helper("commit", "open", "plain", 0, 5)
    helper("commit-open", "open", "plain", 0, 50)
    before = listed("-b", bootstrap, "-g", "open")
    check("before it is committed", differ([({("plain", 0): 5}, [True])], [
        (committed(before), [row["pending"] for row in before.values()])]))
    check("it is marked", "pending in a transaction" not in krc(
        "offsets", "list", "-b", bootstrap, "-g", "open").decode() or None)
    done = run("offsets", "export", "-b", bootstrap).expect(0).expect_word(
        "group open: plain-0: a newer commit is pending in an open transaction")
    check("of all groups all is told", differ(
        [True, True], [word in done.out.decode() for word in ("open,plain,0,5\n", "g,plain,0")]))
    run("read", "-b", bootstrap, "-g", "open", "-t", "plain", "-p", "0", "-e", "--timeout-ms",
        "2000").expect(1).expect_word(
            "the committed offset of plain-0 is pending in an open transaction")
    helper("commit-end", "open")
    wait_until("the marker, which follows the response to the commit", lambda: not any(
        row["pending"] for row in listed("-b", bootstrap, "-g", "open").values()))
    after = listed("-b", bootstrap, "-g", "open")
    check("once it is committed", differ([({("plain", 0): 50}, [False])], [
        (committed(after), [row["pending"] for row in after.values()])]))
    helper("commit-open", "open", "plain", 0, 60)  # stays so, in the folder


def check_folder(logs, by_cluster):
    """The folder of the stopped broker has the same offsets, and the pending ones."""
    by_folder = rows(krc("offsets", "export", "-d", logs).decode())
    check("the folder's group log", differ(by_cluster, by_folder))
    pending = listed("-d", logs, "-g", "open")["plain", 0]
    check("what is pending", differ([(50, True, 60)], [
        (pending["committedOffset"], pending["pending"], pending["pendingOffset"])]))


def check_offsets():
    with tempfile.TemporaryDirectory() as folder, Broker(folder) as broker, \
            Helper(broker.bootstrap, folder) as helper:
        begin(helper)
        attempt("numbers", check_numbers, broker.bootstrap, helper)
        attempt("CSV, both ways", check_csv, folder, broker.bootstrap)
        attempt("targets", check_targets, broker.bootstrap)
        attempt("reset", check_reset, broker.bootstrap)
        attempt("accidents", check_accidents, folder, broker.bootstrap, helper)
        for protocol in ("classic", "consumer"):
            attempt(f"a group at work, {protocol}", check_members, folder, broker.bootstrap,
                    protocol)
            attempt(f"a deletion beside a member, {protocol}", check_deletion_beside_a_member,
                    folder, broker.bootstrap, helper, protocol)
        attempt("offsets in a transaction", check_open, broker.bootstrap, helper)
        attempt("groups that are deleted", check_delete, folder, broker.bootstrap, helper)
        attempt("some refused", check_partly, folder, broker.bootstrap)
        attempt("without a group", check_at, broker.bootstrap, helper)
        at_cluster = {field: spots(field, "-b", broker.bootstrap) for field in SPOTS.values()}
        groups = summaries("-b", broker.bootstrap)
        by_cluster = [row for group in [*GROUPS, "came back", "before", "partly"] for row in rows(
            "".join(f'"{group}",{line}\n'.replace('"quoted"', '""quoted""') for line in krc(
                "offsets", "export", "-b", broker.bootstrap, "-g", group).decode().splitlines()
                if line))]
        by_cluster += [("at-work-" + protocol, "plain", str(p), "0")
                       for protocol in ("classic", "consumer") for p in range(3)]
        broker.stop()
        attempt("the same of the folder", check_folder, broker.logs,
                sorted([*by_cluster, ("open", "plain", "0", "50")]))
        check("offsets groups, of the folder", differ(
            [{**row, "coordinator": None, "assignor": None} for row in groups.values()],
            list(summaries("-d", broker.logs).values())))
        check("offsets at, of the folder", differ([at_cluster], [
            {field: spots(field, "-d", broker.logs) for field in SPOTS.values()}]))
