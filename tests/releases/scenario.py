"""Runs a release's scenario with real brokers: scenario.py NAME.  A check that fails is told to
judge.py."""

import importlib
import os
import re
import runpy
import sys

FOLDER = re.compile(r"/[\w/.-]*/tmp\w{8}\b")

sys.path.insert(0, "tests/kafka")
common = importlib.import_module("common")


def check(what, problem, count=common.check):
    if problem is None:
        count(what, None)
        return
    with open(os.environ["FAILED_CHECKS"], "a", errors="backslashreplace") as out:
        out.write(FOLDER.sub("DIR", f"{os.environ['TEST_FILE']}::{what}\0\0{problem}\0"))


common.check = check
os.environ.setdefault("SEED", "1")  # differences are listed for this one
runpy.run_path("tests/kafka/check.py", run_name="__main__")
