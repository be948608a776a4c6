"""The commands and the recipes of docs/archive/backup.md."""

import re
import shutil
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from logs import KRC
from scene import Scene, finish, krc, start

PAGE = Path("docs/archive/backup.md").read_text()


def block(language):
    return re.search(rf"```{language}\n(.*?)```", PAGE, re.S)[1]


def test_its_commands_print_what_it_shows(tmp_path):
    with Scene(tmp_path) as s:
        s.cluster.create("orders", 2)
        s.produce_everywhere("klm")
        s.cluster.commit(("orders", 0), 1)
        page = tmp_path / "page.md"
        page.write_text(
            PAGE.replace("kafka:9092", s.source.address).replace("new:9092", s.target.address)
        )
        subprocess.run([sys.executable, "-B", "tests/tooling/docs.py", KRC, page], check=True)


@pytest.mark.parametrize(
    ("language", "pattern"),
    [("crontab", r"\* krc (.*)"), ("ini", "env krc (.*)"), ("yaml", r"args: \[(.*)\]")],
)
def test_a_recipe_makes_a_backup(s, language, pattern):
    words = re.search(pattern, block(language))[1].replace(",", "").split()
    properties = s.folder / "backup.properties"
    properties.write_text(f"bootstrap.servers={s.source.address}\n")
    words[words.index("-F") + 1], words[words.index("--to") + 1] = properties, s.archive
    process = start(*words)
    if "--follow" in words:
        s.wait_for_point()
        process.send_signal(signal.SIGTERM)
    done = finish(process)
    assert done.returncode == 0 and ("-q" not in words or not done.stdout + done.stderr), done
    krc("status", s.archive, status=0)
    s.check_restore()


def test_status_shows_the_loss_of_a_follower_that_keeps_running(s):
    s.back_up()
    before = s.points()[-1]["id"]
    s.cluster.produce(("a", 0))
    s.cluster.trim(("a", 0), 3)
    follower = s.follow("-X", "commit.max.delay.ms=100")
    for _ in range(3):
        before = s.wait_for_point(before)["id"]
        s.produce_everywhere()
    assert "lost" in (done := krc("status", s.archive, status=3)).stdout + done.stderr
    assert follower.poll() is None


@pytest.mark.skipif(not shutil.which("systemd-analyze"), reason="needs systemd")
def test_systemd_accepts_the_unit(tmp_path):
    unit = tmp_path / "krc-backup.service"
    unit.write_text(block("ini"))
    done = subprocess.run(["systemd-analyze", "verify", unit], capture_output=True, check=False)
    assert b"krc-backup" not in done.stdout + done.stderr
