"""The diagnoses of docs/operate/troubleshoot.md, from the trace alone; and what it must not show.

The scenarios rights, secure and kerberos run these with their brokers.
"""

import base64
import re
import signal
import time
from collections.abc import Sequence

from common import Running, check, run, same
from kafka import Helper
from processes import wait_until

LINE = re.compile(r"^krc: \d\d:\d\d:\d\d\.\d{3} (.*)$", re.M)
ENCODED = re.compile(r"[A-Za-z0-9+/_=]{40,}|\\x[0-9a-f]{2}")


def trace_of(stderr: bytes) -> str:
    """Leaves out all other messages, and the times."""
    return "\n".join(LINE.findall(stderr.decode()))


def leaks(stderr: bytes, *secrets: str) -> list[str]:
    """The secrets in a trace: as they are, in hex, or anywhere inside base64.  Tickets and proofs
    are not known to a test, so binary data and long encoded words count, too."""
    trace = trace_of(stderr)
    forms = [*secrets, *(secret.encode().hex() for secret in secrets)]
    for encode in base64.b64encode, base64.urlsafe_b64encode:
        for shift in range(3):
            rests = [secret.encode()[shift:] for secret in secrets]
            forms += [encode(rest[: len(rest) // 3 * 3]).decode() for rest in rests]
    return [form for form in forms if form in trace] + ENCODED.findall(trace)


def expect(what: str, stderr: bytes, *patterns: str) -> None:
    trace = trace_of(stderr)
    for pattern in patterns:
        problem = None if re.search(pattern, trace) else f"no {pattern!r} in {trace[-3000:]}"
        check(f"trace, {what}", problem)


def check_secrets(read: Sequence[str], status: int, *secrets: str) -> None:
    done = run(*read, "-e", "--trace", "all").expect(status)
    outcome = "SASL authentication has failed" if status else r"authenticated with (?s:.*)Fetch"
    expect("SASL", done.err, outcome)
    same(f"{done.line}, secrets", [], leaks(done.err, *secrets))


def check_handshake(untrusting: Sequence[str]) -> None:
    done = run("read", *untrusting, "-t", "t", "--trace", "security").expect(1)
    expect("TLS", done.err, r"starting the TLS handshake\n.* failed after \d+ ms: .*certificate")


def follow_until(folder: str, text: str, *flags: str) -> bytes:
    reader = Running(folder, "traced", "read", *flags)
    try:
        wait_until(text, lambda: text in trace_of(reader.done().err))
    finally:
        reader.kill()
    return bytes(reader.done().err)


def check_advertised(folder: str, address: str, advertised: str) -> None:
    flags = "-b", address, "-t", "t", "--trace", "broker,metadata"
    expect(
        "advertised.listeners",
        follow_until(folder, "advertised.listeners", *flags),
        f"broker 1 advertises {advertised}",
        rf"\[broker 1, {advertised}, #\d+\] failed after \d+ ms: cannot connect",
    )


def check_missing_acls(user: Sequence[str], group: str) -> None:
    """The user may only describe the topic and the group."""
    read = "read", *user, "-t", "t", "--trace", "security"
    expect("an ACL", run(*read, "-e").err, "t-0: TOPIC_AUTHORIZATION_FAILED .*grant Read")
    done = run(*read, "-g", group, "--join")
    expect("an ACL", done.err, "response .*GROUP_AUTHORIZATION_FAILED .*grant Read")


def check_open_transaction(folder: str, address: str, helper: Helper) -> None:
    helper("create", "held", 1)
    helper("open", "held", 0, 3)
    stderr = follow_until(folder, "transaction", "-b", address, "-t", "held", "--trace", "fetch")
    expect("transaction", stderr, "held-0: .*an open transaction stops read_committed at offset 0")


def check_rebalance_loop(folder: str, address: str) -> None:
    """A member that is suspended for longer than max.poll.interval.ms, again and again."""
    flags = "-g", "looping", "--join", "-Xgroup.protocol=classic", "-Xmax.poll.interval.ms=1000"
    reader = Running(folder, "loop", "read", "-b", address, "-t", "t", *flags, "--trace", "group")

    steps = "has not polled for max.poll.interval.ms", r"JoinGroup response .*generation \d"
    two_rounds = "(?s:.*?)".join(steps * 2)

    def has_looped() -> bool:
        trace = trace_of(reader.done().err)
        if re.search(two_rounds, trace):
            return True
        if trace.rfind("-> STABLE") > trace.rfind("STABLE ->"):
            reader.process.send_signal(signal.SIGSTOP)
            time.sleep(1.2)
            reader.process.send_signal(signal.SIGCONT)
        return False

    try:
        wait_until("two rebalances", has_looped)
    finally:
        reader.kill()
    expect("a rebalance loop", reader.done().err, "t-0 is assigned", "LeaveGroup request")
