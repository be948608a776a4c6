"""Runs the commands of docs/guides/restore.md with two clusters; the old one is killed before the
restore.  Kafka's consumer then has to read what it would have read there."""
import os
import random
import re
import shlex
import subprocess
import tempfile
from pathlib import Path

from broker import compacted
from common import KRC, check, compare, java_read
from kafka import Broker, Helper
from processes import BROKERS, NEWEST, java, start, wait_until

HOME = os.path.abspath(f"{BROKERS}/{NEWEST}")
TOOLS = {"kafka-topics.sh": "TopicCommand", "kafka-console-producer.sh": "ConsoleProducer"}
ARCHIVE, PREPARE, LOAD, COMPARE, MIGRATE, ARCHIVE_LINES, LOAD_LINES = re.findall(
    r"^```sh\n(.*?)^```", Path("docs/guides/restore.md").read_text(), re.M | re.S)
TOPICS = {"mixed": (3, LOAD), "compacted": (1, LOAD_LINES), "trimmed": (1, LOAD)}
RANDOM_GROUPS = 8


def shell(folder, topic, commands, **variables):
    """Kafka's scripts are not in its jars; functions start the same classes."""
    tools = "".join(f'{script}() {{ java -XX:TieredStopAtLevel=1 -cp "${{CLASSPATH-}}:{HOME}/libs/*" '
                    f'-Dorg.slf4j.simpleLogger.defaultLogLevel=error org.apache.kafka.tools.{name} '
                    f'"$@"; }}\n' for script, name in TOOLS.items())
    tools += f'krc() {{ {shlex.quote(os.path.abspath(KRC))} "$@"; }}\n'
    variables |= {"TOPIC": topic, "PARTITIONS": str(TOPICS[topic][0]), "KAFKA_HOME": HOME,
                  "EXAMPLES": os.path.abspath("examples")}
    os.makedirs(f"{folder}/{topic}", exist_ok=True)
    bash = start("bash", "-euo", "pipefail", "-c", tools + commands, cwd=f"{folder}/{topic}",
                 env=os.environ | variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    output = bash.communicate(timeout=300)[0].decode()
    check(f"{topic}: {commands[:40]}", output[-3000:] if bash.returncode else None)


def read(helper, folder):
    helper("read", "read_committed", f"{folder}/read", *TOPICS)
    return java_read(f"{folder}/read")


def content(records, since):
    return {p: [(r["timestamp"], r["key"], r["value"], r["headers"])
                for r in rows if r["offset"] >= since.get(p, 0)] for p, rows in records.items()}


def commit_groups(helper, offsets, chance):
    """At both ends, and anywhere between: on markers, in aborted transactions, in gaps."""
    picks = {"first": min, "last": max} | {f"any-{i}": chance.randint for i in range(RANDOM_GROUPS)}
    picks["*"] = chance.randint  # the shell must not expand names
    groups = {group: {p: pick(o["logStart"], o["end"]) for p, o in offsets.items()}
              for group, pick in picks.items()}
    for group, committed in groups.items():
        for partition, offset in committed.items():
            helper("commit", group, *partition, offset)
    return groups


def archive(folder, seed):
    with Broker(f"{folder}/old") as old, Helper(old.bootstrap, folder) as helper:
        helper("scenario", "begin", seed)
        helper("scenario", "end")
        helper("scenario", "commit")
        helper("abort-twice", "mixed", 0)  # the archive ends before the group "last"
        wait_until("compaction", lambda: compacted(old.logs))
        records, offsets = read(helper, folder)
        groups = commit_groups(helper, offsets, random.Random(seed))
        for topic in TOPICS:
            shell(folder, topic, ARCHIVE + ARCHIVE_LINES, OLD=old.bootstrap)
    return records, groups


def restore(folder, records, groups):
    with Broker(f"{folder}/new") as new, Helper(new.bootstrap, folder) as helper:
        for topic, (_, load) in TOPICS.items():
            shell(folder, topic, PREPARE + load + COMPARE + MIGRATE, NEW=new.bootstrap)
        restored, _ = read(helper, folder)
        compare("restored", content(records, {}), content(restored, {}))
        for group, before in groups.items():
            after = {p: int(helper("committed", *p, group)) for p in before}
            check(f"{group} has offsets", None if min(after.values()) >= 0 else after)
            compare(f"left for {group}", content(records, before), content(restored, after))
        member = start(*java("200m", "Onward", new.bootstrap, "any-0", f"{folder}/onward", *TOPICS))
        check("a member's exit status", member.wait(120) or None)
        compare("a member continues", content(records, groups["any-0"]),
                content(java_read(f"{folder}/onward")[0], {}))


def check_restore():
    seed = int(os.environ.get("SEED", random.randrange(1 << 31)))
    print(f"check-brokers: SEED={seed} makes this scenario again", flush=True)
    with tempfile.TemporaryDirectory() as folder:
        restore(folder, *archive(folder, seed))
