"""A restore into a broker whose alter policy rejects one of the saved settings."""
import json
import subprocess
import tempfile
import time
from pathlib import Path

from common import check, differ, krc, run
from kafka import Broker, Helper
from processes import wait_until

DAY_MS = 86_400_000


def broker_with_policy(folder):
    broker = Broker(folder, more="alter.config.policy.class.name=NoCompaction\n")
    for command in (broker.node.format, broker.node.command):
        at = command.index("-cp") + 1
        command[at] += f":{folder}/plugins"
    subprocess.run(["javac", "-cp", command[at], "-d", f"{folder}/plugins",
                    "tests/kafka/plugins/NoCompaction.java"], check=True)
    return broker


def check_restore_policy():
    with tempfile.TemporaryDirectory() as folder, broker_with_policy(folder) as broker, \
            Helper(broker.bootstrap, folder) as helper:
        cluster, lines = ["-b", broker.bootstrap], Path(folder, "lines")
        old = {"partition": 0, "timestamp": int(time.time() * 1000) - 30 * DAY_MS, "value": "v"}
        lines.write_text("".join(json.dumps(old | {"topic": topic, "key": str(i)}) + "\n"
                                 for topic in ("state", "first", "second") for i in range(20)))
        helper("create", "state", 1, "cleanup.policy=compact", f"retention.ms={7 * DAY_MS}")
        krc("restore", *cluster, "--jsonl", lines, "--execute")
        krc("replay", *cluster, "-t", "state", "--to", f"{folder}/archive", "--format", "segment",
            "--with-groups")
        done = run("restore", *cluster, "-d", f"{folder}/archive", "--topic-prefix", "new.",
                   "--execute")
        for canary in ("first", "second"):  # then retention has visited every log
            helper("config", canary, "retention.ms", 7 * DAY_MS)
            wait_until("retention", lambda topic=canary: helper("start", topic, 0) != "0")
        check("the records stay",
              differ([20], [krc("read", *cluster, "-t", "new.state", "-e").count(b"\n")]))
        done.expect(3).expect_word("POLICY_VIOLATION").expect_word("saved retention.ms: without")
