"""Runs each example of --help in one directory, so that later ones use what earlier ones have made.

Only the addresses are replaced, a bucket becomes a directory, and a read gets an end.
"""

import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

from advice import of_another_cluster
from common import KRC, check, krc, same
from kafka import Broker, Helper
from processes import PATIENCE, start, wait_until

ORDER = (
    "read,topics,replay,backup,status,points,verify,watch,report,txns,txns abort,restore,compare,"
    "offsets,offsets list,offsets lag,offsets groups,offsets at,offsets export,offsets import,"
    "offsets reset,offsets migrate,offsets translate,offsets delete,repair,files,prune"
).split(",")
ENDLESS = re.compile(r"--follow|^krc watch (?!.*--once)")


def listed(*words):
    text = krc(*words, "--help").decode()
    return re.findall(rf"^  krc ({' '.join([*words, '[a-z]+'])})(?:  |$)", text, re.MULTILINE)


def examples_of(command):
    text = krc(*command.split(), "--help").decode().partition("\nExamples:\n")[2]
    return [line.strip() for line in text.replace("\\\n", "").splitlines()]


def run_example(example, places, folder):
    line = re.sub(r"^krc read -b(?!.* -e\b)", "krc read -e -b", example)
    for name, place in places.items():
        line = line.replace(name, str(place))
    path = f"{Path(KRC).resolve().parent}:{os.environ['PATH']}"
    with (folder / "said").open("w+") as said:
        how = {"cwd": folder, "env": os.environ | {"PATH": path}, "stdout": said, "stderr": said}
        if is_endless := ENDLESS.search(example):
            line = f"exec {line}"
        process = start("bash", "-o", "pipefail", "-c", line, stdin=subprocess.DEVNULL, **how)
        if is_endless:
            try:
                process.wait(3)
            except subprocess.TimeoutExpired:
                process.send_signal(signal.SIGINT)
        is_sound = process.wait(PATIENCE) in (0, -signal.SIGINT if is_endless else 0)
        said.seek(0)
        text = said.read()
        if example.startswith("krc txns abort"):  # no transaction hangs in this cluster
            is_sound = "nothing to abort" in text
        check(example, None if is_sound else f"status {process.returncode}: {text[-600:]}")


def check_help_examples():
    commands = [*listed(), *listed("offsets"), *listed("txns")]
    same("the commands", sorted(commands), sorted(ORDER))
    with (
        tempfile.TemporaryDirectory() as name,
        Broker(f"{name}/old") as old,
        of_another_cluster(Broker(f"{name}/new")) as new,
        Helper(old.bootstrap, name) as java,
    ):
        folder = Path(name)
        java("create", "orders", 4)
        for partition in range(4):
            java("send", "orders", partition, 0, 100, 4)
            java("commit", "billing", "orders", partition, 70)
        wait_until("the group's log", lambda: any(Path(old.logs).glob("__consumer_offsets-*")))
        krc("replay", "-b", old.bootstrap, "-t", "orders", "--to", folder / "copy")
        mirror = "-b", new.bootstrap, "--topic-prefix", "old.", "--execute"
        krc("restore", "-d", folder / "copy", *mirror)
        shutil.copytree("tests/data/spark/committed", folder / "checkpoint")
        (folder / "a.json").write_text(json.dumps({"orders": {"0": 30}}))
        (folder / "cold").mkdir()
        places = {"localhost:9092": old.bootstrap, "old:9092": old.bootstrap}
        places |= {"new:9092": new.bootstrap, "/var/lib/kafka": old.logs}
        places |= {"s3://backups/kafka": folder / "bucket", "/mnt/cold": folder / "cold"}
        for command in ORDER:
            for example in examples_of(command):
                run_example(example, places, folder)
        reset = krc("offsets", "export", "--store", folder / "krc.db", "-g", "billing").decode()
        check("the reset has moved the imported group", None if "orders,0,42" in reset else reset)
