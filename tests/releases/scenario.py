"""Runs a release's scenario with real brokers: scenario.py NAME.  A check that fails is told to
judge.py."""

import importlib
import os
import re
import runpy
import sys

FOLDER = re.compile(r"/[\w/.-]*/tmp\w{8}\b")
AWAKE = {("create", "hidden"): 1, ("create", "replaced"): 2}  # brokers, in parts of `elections`

sys.path.insert(0, "tests/kafka")
common = importlib.import_module("common")
kafka = importlib.import_module("kafka")


def check(what, problem, count=common.check):
    if problem is None:
        count(what, None)
        return
    with open(os.environ["FAILED_CHECKS"], "a", errors="backslashreplace") as out:
        out.write(FOLDER.sub("DIR", f"{os.environ['TEST_FILE']}::{what}\0\0{problem}\0"))


def tell_helper(helper, *words, tell=kafka.Helper.__call__):
    """`elections` needs a last batch of over 4 KiB, and an admin client that starts from a broker
    that stays awake.  Releases have left both to chance."""
    if sys.argv[1] == "elections" and words[:2] in AWAKE:
        tell(helper, "request-timeout", 10000, AWAKE[words[:2]])
    answer = tell(helper, *words)
    return tell(helper, *words[:3], 245, 1, 5000) if words[:2] == ("send", "hidden") else answer


common.check = check
kafka.Helper.__call__ = tell_helper
os.environ.setdefault("SEED", "1")  # differences are listed for this one
runpy.run_path("tests/kafka/check.py", run_name="__main__")
