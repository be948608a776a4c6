"""Decodes what Apache Avro's Java library has written to a broker. NEW_GOLDEN=1 also replaces the
segments and the expected records in tests/data/decode."""
import json
import os
import random
import shutil
import subprocess
import tempfile
from pathlib import Path

from common import Running, check, differ, krc
from kafka import Broker
from processes import BROKERS, java, wait_until
from protobuf_topic import check_protobuf
from registry import GOLDEN, SILENT, Registry

TOPICS = ("orders", "types")


def produce(broker, count, seed):
    *command, classes = java("300m")
    return subprocess.check_output([*command, f"{classes}:{BROKERS}/avro/libs/*",
                                    "tests/data/decode/Writer.java", broker.bootstrap, GOLDEN,
                                    str(count), str(seed)])


def parse(lines):
    """A double is equal to its digits only as a double."""
    def with_double(fields):
        return {k: float(v).hex() if k == "double" else v for k, v in fields.items()}
    return [json.loads(line, object_hook=with_double) for line in lines.splitlines()]


def compare(what, by_java, lines):
    records = sorted(parse(lines), key=lambda record: record["topic"])
    check(what, differ(parse(by_java), [[r["key"], r.get("value", r)] for r in records]))


def output(folder):
    return b"".join(path.read_bytes() for path in sorted(Path(folder).glob("*.jsonl")))


def check_interrupted(folder, registry, by_java, name, *flags):
    """These replays commit when they are stopped, but must not pass the batch that has waited."""
    replay = ("replay", "--to", f"{folder}/{name}", *flags)
    registry.faults = [SILENT]
    running = Running(folder, name, *replay, "--follow")
    wait_until("a request to the registry", lambda: not registry.faults)
    running.interrupt().expect(0)
    krc(*replay)
    compare(f"{name}, stopped while it waited", by_java, output(f"{folder}/{name}"))


def save_golden(broker, by_java):
    (GOLDEN / "expected.jsonl").write_bytes(by_java)
    for topic in TOPICS:
        shutil.copytree(f"{broker.logs}/{topic}-0", GOLDEN / f"logs/{topic}-0", dirs_exist_ok=True,
                        ignore=shutil.ignore_patterns("*index"))


def check_decode():
    seed = int(os.environ.get("SEED", random.randrange(1 << 31)))
    print(f"check-brokers: SEED={seed} makes this scenario again", flush=True)
    is_golden = "NEW_GOLDEN" in os.environ
    with tempfile.TemporaryDirectory() as folder, Broker(folder) as broker, Registry() as registry:
        by_java = produce(broker, 12 if is_golden else 3000, seed)
        flags = ("-b", broker.bootstrap, "-t", "orders", "-t", "types", "-r", registry.url,
                 "--decode", "key=q,value=avro")
        compare("read", by_java, krc("read", *flags, "-e", "-J"))
        check_interrupted(folder, registry, by_java, "follower", *flags)
        check_interrupted(folder, registry, by_java, "member", *flags, "-g", "g", "--join")
        check_protobuf(broker, folder, seed)
        if is_golden:
            save_golden(broker, by_java)
