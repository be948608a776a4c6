"""The commands and settings of the cutover guide, and a shell that runs them."""

import os
import re
import subprocess
from pathlib import Path

from common import KRC, RUN_SECONDS, Done
from processes import start

PAGE = Path("docs/migrate/cutover.md").read_text().replace("\\\n>", "")
VERDICTS = Path("docs/migrate/verdicts.md").read_text()

SETTINGS = "".join(re.findall(r"^    ([a-z.]+=.*\n)", PAGE, re.M))
REHEARSE, END_REHEARSAL, COMPARE, PLAN, MOVE, OLD_LAG, NEW_LAG, MOVE_BACK, UNDO = re.findall(
    r"^\$ (.*)", PAGE, re.M
)
TO_LOG_END, TO_LOG_START = re.findall(r"^    (krc .*)", PAGE + VERDICTS, re.M)
ACLS = re.findall(r"^\| (both|old|new) \| (\w+) \| (\w+) \|", PAGE, re.M)


def for_topics(command, topics):
    """The guide's only topic is "orders"."""

    def repeat(flag):
        return " ".join(flag[0].replace("orders", name) for name in topics)

    return re.sub(r"(-t|--map-topic) \S*orders(?= )", repeat, command)


def type_in(command, folder, clusters, logins=(os.devnull, os.devnull)):
    variables = {"OLD": clusters[0].bootstrap, "NEW": clusters[1].bootstrap}
    variables |= {"OLD_LOGIN": logins[0], "NEW_LOGIN": logins[1]}
    variables["PATH"] = f"{os.path.dirname(os.path.abspath(KRC))}:{os.environ['PATH']}"
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    shell = start("sh", "-ec", command, cwd=folder, env=os.environ | variables, **pipes)
    out, err = shell.communicate(timeout=RUN_SECONDS)
    return Done(command.split()[1:], shell.returncode, out, err)
