"""Scripted brokers in a process of their own: tests/backup/cluster.c or tests/fault/cluster.c."""

import os
import signal
import subprocess
from contextlib import contextmanager


class Scripted:
    """The program prints its address, and then answers each line with one line."""

    def __init__(self, *command):
        self.process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
        )
        self.address = self.process.stdout.readline().strip()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.communicate()

    def tell(self, *words):
        print(*words, file=self.process.stdin, flush=True)
        line = self.process.stdout.readline()
        assert line, f"the brokers have died at {words}"
        return line.rstrip("\n")

    @contextmanager
    def suspended(self):
        """On a busy machine, the brokers' thread answers for milliseconds after the signal."""
        self.process.send_signal(signal.SIGSTOP)
        try:
            os.waitpid(self.process.pid, os.WUNTRACED)
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)
