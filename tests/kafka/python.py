"""Installs the wheel as a user would, and runs tests/unit/python with it, including those with a
broker."""
import glob
import os
import platform
import re
import subprocess
import sys
import tempfile
from xml.etree import ElementTree

from common import check
from processes import start

SCRIPTED = "all_groups", "starts", "times"  # they mostly test the command


def check_python():
    wheel, = glob.glob("build/wheel/krc-*-abi3-manylinux*.whl")
    if platform.libc_ver() == ("glibc", "2.36"):  # Debian 12; a newer one brings newer libraries
        needed = min(map(int, re.findall(r"manylinux_2_(\d+)", wheel)))
        check("the wheel installs on glibc 2.34", wheel if needed > 34 else None)
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([sys.executable, "-m", "venv", folder], check=True)
        subprocess.run([f"{folder}/bin/pip", "install", "-q", "--disable-pip-version-check", wheel,
                        "pytest"], check=True)
        status = start(f"{folder}/bin/pytest", "tests/unit/python", f"--junitxml={folder}/results",
                       *(f"--ignore=tests/unit/python/test_{name}.py" for name in SCRIPTED),
                       env=os.environ | {"PYTHONPATH": "tests/kafka"}).wait()
        check("pytest's exit status", status or None)
        for case in ElementTree.parse(f"{folder}/results").iter("testcase"):
            check(case.get("name"), case[0].get("message") if len(case) else None)
