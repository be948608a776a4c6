"""Installs the wheel as a user would, and runs tests/unit/python with it, including those with a
broker.  That is done with the newest Python, because all other suites run with that of
.python-version."""
import glob
import os
import platform
import re
import shutil
import subprocess
import tempfile
from xml.etree import ElementTree

from common import KRC, check
from processes import start

# They mostly test the command.
SCRIPTED = "all_groups", "saver", "sql_life", "sql_life_model", "starts", "times"
# They mostly test the extension module, which is the only part that depends on Python's headers.
OF_EXTENSION = "plain_classes", "quick_calls"


def install(folder, package, **environment):
    subprocess.run([os.environ["NEWEST_PYTHON"], "-m", "venv", folder], check=True)
    subprocess.run([f"{folder}/bin/pip", "install", "-q", "--disable-pip-version-check", package,
                    "-c", "tests/constraints.txt", "pytest"],
                   env=os.environ | environment, check=True)


def check_own_build():
    """Lets pip build the package, with the module that was compiled for the newest Python."""
    with tempfile.TemporaryDirectory() as folder:
        package = shutil.copytree(f"{os.path.dirname(KRC)}/python/krc", f"{folder}/built/krc")
        shutil.copy(os.environ["NEWEST_EXTENSION"], package)
        install(folder, ".", KRC_PACKAGE=package)
        run_pytest(folder, "tests/kafka", f"{folder}/bin/pytest",
                   *(f"tests/unit/python/test_{name}.py" for name in OF_EXTENSION))


def check_python():
    wheel, = glob.glob("build/wheel/krc-*-abi3-manylinux*.whl")
    if platform.libc_ver() == ("glibc", "2.36"):  # Debian 12; a newer one brings newer libraries
        needed = min(map(int, re.findall(r"manylinux_2_(\d+)", wheel)))
        check("the wheel installs on glibc 2.34", wheel if needed > 34 else None)
    with tempfile.TemporaryDirectory() as folder:
        install(folder, wheel)
        ignored = (f"--ignore=tests/unit/python/test_{name}.py" for name in SCRIPTED)
        run_pytest(folder, "tests/kafka", f"{folder}/bin/pytest", "tests/unit/python", *ignored)
    check_own_build()


def check_sql():
    """Runs tests/sql with the wheel, beside the database drivers."""
    wheel, = glob.glob("build/wheel/krc-*-abi3-manylinux*.whl")
    python = os.path.abspath("build/sql/bin/python"), "-m"
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([*python, "pip", "install", "-q", "--no-index", "--target", folder, wheel],
                       check=True)
        run_pytest(folder, folder, *python, "pytest", "tests/sql", f"--basetemp={folder}/tmp")


def check_registry():
    """Runs the tests of decoded values that need a broker and a real registry."""
    package = os.path.abspath(f"{os.environ.get('BUILD', 'build/release')}/python")
    with tempfile.TemporaryDirectory() as folder:
        run_pytest(folder, package, "build/judges/bin/python", "-B", "-m", "pytest",
                   "tests/decoding/real_registry.py", f"--basetemp={folder}/tmp")


def run_pytest(folder, path, *command):
    environment = os.environ | {"PYTHONPATH": path}
    status = start(*command, f"--junitxml={folder}/results", env=environment).wait()
    for case in ElementTree.parse(f"{folder}/results").iter("testcase"):
        problem = (case[0].text or case[0].tag)[-1500:] if len(case) else None
        check(f"{case.get('classname')}.{case.get('name')}", problem)
    check("pytest's exit status", status or None)
