"""Runs the pages of the manual that need a cluster.  Both clusters must still be empty."""

import json
import os
import subprocess
import sys
import time
from pathlib import Path

from common import KRC, Running, check, krc, run, same

BUILD = os.path.dirname(os.path.abspath(KRC))
PAGES = (
    "docs/consume/kcat.md",
    "docs/consume/service-c.md#run-a-consumer-inside-a-daemon",
    "docs/migrate/cutover.md",
    "docs/consume/c.md",
    "docs/consume/service.md#process-records-in-worker-threads",
)


def mirror_orders(folder, old, new, helper):
    """The old cluster has deleted records before and after it was copied."""
    place, now = {"topic": "orders", "partition": 0}, int(time.time() * 1000)
    orders = [place | {"timestamp": now + i, "value": f"order {i}"} for i in range(1000)]
    Path(folder, "orders.jsonl").write_text("".join(json.dumps(one) + "\n" for one in orders))
    how = "--no-transactions", "--execute"
    krc("restore", "--jsonl", f"{folder}/orders.jsonl", "-b", old, *how)
    helper("trim", "orders", 0, 300)
    helper("commit", "billing", "orders", 0, 700)
    krc("replay", "-b", old, "-t", "orders", "--to", f"{folder}/orders")
    krc("restore", "-d", f"{folder}/orders", "-b", new, "--topic-prefix", "old.", *how)
    helper("trim", "orders", 0, 400)


def check_several_groups(folder, cluster):
    """As docs/migrate/offsets.md says, a group with members does not stop the reset of others."""
    orders = "-b", cluster, "-t", "orders"
    member = Running(folder, "busy", "read", *orders, "-g", "busy", "--join")
    member.wait_for("a member", 1)
    reset = "offsets", "reset", *orders, "--to-offset", 500, "--execute"
    done = run(*reset, "-g", "busy", "-g", "idle")
    done.expect(1).expect_word("has active members")
    same("only the idle group", b"idle orders 0 - 500".split(), done.out.split()[5:])
    same("its offset", b"orders,0,500", krc("offsets", "export", *orders, "-g", "idle").strip())
    member.interrupt()
    for group in "busy", "idle":
        krc("offsets", "delete", "-b", cluster, "-g", group, "--execute")


def with_pkg_config(folder):
    """Returns the environment in which pkg-config finds this build."""
    Path(folder, "krc.pc").write_text(
        f"Name: krc\nDescription: this build\nVersion: 0\nCflags: -I{os.getcwd()}/include\n"
        f"Libs: -L{BUILD} -lkrc -Wl,-rpath,{BUILD}\n"
    )
    return {"PKG_CONFIG_PATH": str(folder)}


def check_pages(folder, old, new, helper):
    mirror_orders(folder, old, new, helper)
    check_several_groups(folder, old)
    variables = {"OLD": old, "NEW": new, "KAFKA": old}
    variables |= {"OLD_LOGIN": os.devnull, "NEW_LOGIN": os.devnull}
    variables |= with_pkg_config(folder) | {"PYTHONPATH": f"{BUILD}/python"}
    for page in PAGES:
        command = sys.executable, "-B", "tests/tooling/docs.py", KRC, page
        done = subprocess.run(
            command, env=os.environ | variables, capture_output=True, text=True, check=False
        )
        check(page, done.stdout + done.stderr if done.returncode else None)
