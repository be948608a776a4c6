"""Scripted brokers in a process of their own: tests/backup/cluster.c or tests/fault/cluster.c."""

import subprocess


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
