"""Asks four commands why a consumer is stuck, and runs the commands that they name."""

import re
import shlex
import subprocess
import sys
import time

import tools
from common import KRC, check, krc, run, same

ORDINARY_SECONDS = 60


def on_terminal(*arguments):
    spawn = "import pty, sys; pty.spawn(sys.argv[1:])"
    script = 'stty cols 80 rows 24 -onlcr; exec "$@"'
    command = sys.executable, "-c", spawn, "sh", "-c", script, "sh", *arguments
    shown = subprocess.check_output(command, stdin=subprocess.DEVNULL, text=True)
    return re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", shown)


def expect(pattern, text):
    check(pattern, None if re.search(pattern, text) else text)


class Stuck:
    """A group that has read up to an open transaction, beside 13 healthy partitions."""

    def __init__(self, bootstrap, helper):
        self.source = "-b", bootstrap, "-t", "stuck"
        self.helper = helper

    def answers(self, group="billing"):
        asked = ("watch", "--once"), ("offsets", "groups"), ("offsets", "lag")
        return [run(*words, *self.source, "-g", group).expect(0) for words in asked]

    def expect_silence(self, why, group="billing"):
        same(why, [b""] * 3, [answer.err for answer in self.answers(group)])

    def begin(self):
        self.helper("create", "stuck", 14)
        self.helper("send", "stuck", 3, 0, 10, 8)
        self.helper("open", "stuck", 3, 51)
        self.old_at = time.monotonic() + ORDINARY_SECONDS + 1
        for group, level in ("billing", "read_committed"), ("eager", "read_uncommitted"):
            krc("read", *self.source, "-qep3", "-g", group, "--commit", "--isolation-level", level)
        self.expect_silence("a young transaction and empty partitions raise nothing")
        same("neither in krc txns", b"", run("txns", *self.source).expect(0).err)

    def check_answers(self):
        time.sleep(max(0, self.old_at - time.monotonic()))
        sentence = (
            'group "billing" is blocked: 51 offsets of stuck-3 wait behind transaction '
            r'"open-stuck-3", which has been open for \d+ (s|min) and times out in \d+ min; '
            r"to see how to end it, run: krc txns -b \S+ -t stuck"
        )
        answers = self.answers()
        for answer in answers:
            expect(f"^krc: {sentence}\n$", answer.err.decode())
        for answer in answers[1:]:
            expect(r" blocked\s", answer.out.decode())
        shown = on_terminal("timeout", "--foreground", "5", KRC, "watch", *self.source)
        expect(sentence, " ".join(shown.split()))
        expect(r"billing +stuck-3 .* blocked", shown)
        expect("13 other partitions have no open", on_terminal(KRC, "txns", *self.source))
        same("a reader of uncommitted records is not blocked", b"", self.answers("eager")[2].err)

    def next_command(self, answer):
        return shlex.split(answer.err.decode().split("run: ")[1].splitlines()[0])[1:]

    def check_way_out(self):
        details = run(*self.next_command(self.answers()[0])).expect(0)
        tools.tool("org.apache.kafka.tools.TransactionsCommand", *self.next_command(details))
        krc("read", *self.source, "-qp3", "--until", 62)
        self.expect_silence("the transaction has ended")

    def check_hanging(self):
        answer = self.answers()[2].expect_word("1 offset of stuck-3 waits behind")
        answer.expect_word("has been open for 60 min and seems to hang")
        run(*self.next_command(answer), "--execute").expect(0)
        self.expect_silence("the hanging transaction has ended")
