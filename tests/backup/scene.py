"""A cluster, its backup, an empty cluster to restore into, and the commands that act on them."""

import contextlib
import functools
import json
import os
import signal
import subprocess

import logs
from model import Brokers, Cluster, fault_of
from processes import PATIENCE, wait_until

krc = functools.partial(logs.krc, text=True, timeout=PATIENCE)


def start(*words, before=()):
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    return subprocess.Popen([*before, logs.KRC, *map(str, words)], text=True, **pipes)


def finish(process):
    try:
        output = process.communicate(timeout=PATIENCE)
    except subprocess.TimeoutExpired:
        process.kill()
        raise AssertionError(f"it does not end: {process.communicate()}") from None
    return subprocess.CompletedProcess(process.args, process.returncode, *output)


def without_root(*words):
    """Runs the command so that the modes of files count."""
    before = ["setpriv", "--bounding-set=-all"] if os.geteuid() == 0 else []
    return finish(start(*words, before=before))


class Scene(contextlib.ExitStack):
    def __init__(self, folder):
        super().__init__()
        self.folder, self.archive = folder, folder / "archive"
        self.source, self.target = self.enter_context(Brokers()), self.enter_context(Brokers())
        self.cluster = Cluster(self.source)

    def produce_everywhere(self, keys="kl"):
        for place in self.cluster.places():
            self.cluster.produce(place, keys)

    def follow(self, *more):
        """A backup that runs until the scene ends."""
        process = start(*self.backup_words("--follow", *more))
        self.callback(
            lambda: process.returncode is None and (process.kill(), process.communicate())
        )
        return process

    def wait_for_point(self, after=0):
        return wait_until("a point", lambda: [p for p in self.points() if p["id"] > after])[-1]

    def backup_words(self, *more):
        return "backup", "-b", self.source.address, "--to", self.archive, *more

    def replay_words(self, *more):
        """A backup as earlier releases make it."""
        how = "-t", "^", "--format", "segment", "--with-groups", "--new-history"
        return "replay", *self.backup_words(*how, *more)[1:]

    def back_up(self, *more, status=0):
        return krc(*self.backup_words(*more), status=status)

    def repair(self, *more, status=None):
        return krc("repair", self.archive, "-b", self.source.address, *more, status=status)

    def trapped(self, words, responses, meanwhile=None, at=None):
        """After so many responses, stops the command during `meanwhile`, or else kills it."""
        process = start(*words, before=("sh", "-c", 'read -r _; exec "$@"', "sh"))
        how = signal.SIGSTOP if meanwhile else signal.SIGKILL
        brokers = at or self.source
        brokers.tell("trap", process.pid, int(how), responses)
        print(file=process.stdin, flush=True)
        event = os.waitid(os.P_PID, process.pid, os.WEXITED | os.WSTOPPED | os.WNOWAIT)
        brokers.tell("trap 0 0 0")
        if event.si_code == os.CLD_STOPPED:
            try:
                meanwhile()
            finally:
                process.send_signal(signal.SIGCONT)
        return finish(process)

    def points(self, archive=None):
        done = krc("points", archive or self.archive, "-J", status=None)
        return [json.loads(line) for line in done.stdout.splitlines()]

    def status(self, *more, status=0):
        return json.loads(
            krc("status", self.archive, "-J", *more, status=status).stdout.split("\n")[0]
        )

    def restore_words(self, *more, archive=None):
        """The scripted brokers know only one transactional id."""
        target = "-b", self.target.address, "--no-transactions", "--execute"
        return "restore", "-d", archive or self.archive, *target, *more

    def restore(self, *more, archive=None, status=None):
        self.target.tell("clear")
        return krc(*self.restore_words(*more, archive=archive), status=status)

    def check_restore(self, *more, state=None, only=None):
        """It must give this state, or else the present one."""
        topics = [word for topic in only or () for word in ("-t", topic)]
        done = self.restore(*more, *topics, status=0)
        assert not (fault := fault_of(self.target.dump(), [state or self.cluster.topics], only)), (
            fault
        )
        return done

    def check_points(self):
        """Just the points that are listed as consistent must restore.  Returns which those are."""
        for point in (points := self.points()):
            self.restore("--point", point["id"], status=0 if point["consistent"] else 3)
        return [point["consistent"] for point in points]

    def files(self, pattern="**/*"):
        return sorted(path for path in self.archive.glob(pattern) if path.is_file())
