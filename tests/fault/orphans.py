"""However faults.py is ended, none of its processes stays behind.

A group member that stayed would keep calling the port of its dead cluster.  Once the system gives
that port to another test, the member joins the group of that test, whose commits are then refused.
"""

import os
import signal
import subprocess
import sys
import tempfile
import unittest
from contextlib import suppress
from pathlib import Path

sys.path.append("tests/kafka")
from processes import start, wait_until

# It takes the place of a krc that is still running when the signal comes.
ENDLESS = '#!/bin/sh\necho $PPID >"$0.worker"\n{}\nexec sleep 600\n'
# This also stops the worker, which would resume krc, and the guard, so that SIGHUP reaches it.
SUSPENDED = "trap '' HUP; kill -STOP $PPID 0"


def living(session):
    """Returns the states of its processes, by their ids."""
    states = {}
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):
            state, _, _, its_session = stat.read_text().rpartition(")")[2].split()[:4]
            if int(its_session) == session and state != "Z":
                states[int(stat.parent.name)] = state
    return states


def end(table):
    for pid in living(table.pid):
        with suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
    table.wait()


class Orphans(unittest.TestCase):
    def begin(self, first=""):
        """Returns the process ids of faults.py and of its worker, which waits for krc."""
        folder = self.enterContext(tempfile.TemporaryDirectory())
        krc, worker = Path(folder, "krc"), Path(folder, "krc.worker")
        krc.write_text(ENDLESS.format(first))
        krc.chmod(0o700)
        self.table = start(
            sys.executable, "-B", "tests/fault/faults.py", "-j1", "-c", "join-classic",
            env=dict(os.environ, KRC=str(krc), TMPDIR=folder), start_new_session=True,
            stderr=subprocess.DEVNULL,
        )
        self.addCleanup(end, self.table)
        said = wait_until("the start of krc", lambda: worker.exists() and worker.read_text())
        return self.table.pid, int(said)

    def check_all_end(self):
        wait_until("the end of all processes", lambda: not living(self.table.pid))

    def test_the_table_is_terminated(self):
        os.kill(self.begin()[0], signal.SIGTERM)
        self.check_all_end()

    def test_a_worker_is_killed(self):
        os.kill(self.begin()[1], signal.SIGKILL)
        self.check_all_end()

    def test_the_table_is_killed_while_krc_is_suspended(self):
        table, _ = self.begin(SUSPENDED)
        wait_until("the suspension", lambda: list(living(table).values()).count("T") >= 3)
        os.kill(table, signal.SIGKILL)
        self.check_all_end()


if __name__ == "__main__":
    unittest.main()
