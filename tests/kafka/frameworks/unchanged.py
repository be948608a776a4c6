"""Runs the programs in programs/ with `python`, and then with `python -m krc.confluent`.

They do not know of krc.  Both runs must print all records and commit the same offset, and witness/
proves which library has read them.
"""

import os
import subprocess
from pathlib import Path

from common import check, same
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from kafka import Broker
from processes import PATIENCE, start

HERE = Path(__file__).parent.absolute()
BIN = os.path.abspath("build/unchanged/bin")
COUNT = 20
# ddtrace must contact no agent.
OFFLINE = {"DD_TRACE_AGENT_URL": f"unix://{BIN}/no-agent"} | {
    f"DD_{name}_ENABLED": "false"
    for name in ("INSTRUMENTATION_TELEMETRY", "REMOTE_CONFIGURATION", "CRASHTRACKING")
}
PROGRAMS = {
    "faststream": "with_faststream.py",
    "kombu": "with_kombu.py",
    "aioconsumer": "with_asyncio.py",
    "opentelemetry": "with_opentelemetry.py",
    "ddtrace": "with_ddtrace.py",
    "gevent": "with_greenlets.py gevent",
    "eventlet": "with_greenlets.py eventlet",
}


def python(arguments: str, folder: Path, **variables: str) -> tuple[str, str]:
    path = map(os.path.abspath, [HERE / "witness", os.environ["PYTHONPATH"].split(":")[-1]])
    process = start(
        f"{BIN}/python",
        "-B",
        *arguments.split(),
        cwd=folder,
        env=os.environ | variables | {"PYTHONPATH": ":".join(path)},
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )
    out, err = process.communicate(timeout=2 * PATIENCE)
    has_failed = process.returncode != 0 or "Traceback" in err
    check(arguments, (out + err)[-2000:] if has_failed else None)
    return out, err


def run(broker: Broker, topic: str, arguments: str, read_by_krc: int) -> int:
    """Returns the committed offset."""
    servers = {"bootstrap.servers": broker.bootstrap}
    admin, producer = AdminClient(servers), Producer(servers)
    admin.create_topics([NewTopic(topic, 1)])[topic].result()
    for number in range(COUNT):
        producer.produce(topic, str(number))
        producer.flush(PATIENCE)
    variables = {"SERVERS": broker.bootstrap, "TOPIC": topic, "COUNT": str(COUNT)}
    if "ddtrace" in arguments:
        arguments, variables = f"{BIN}/ddtrace-run {BIN}/python -B {arguments}", variables | OFFLINE
    out, err = python(arguments, HERE / "programs", **variables)
    same(f"{topic}: the output", list(map(str, range(COUNT))), out.split())
    check(f"{topic}: the reader", None if f"krc has read {read_by_krc} " in err else err[-2000:])
    with Consumer(servers | {"group.id": topic}) as judge:
        return judge.committed([TopicPartition(topic, 0)], PATIENCE)[0].offset


def check_program(broker: Broker, name: str) -> None:
    want = run(broker, f"{name}-original", PROGRAMS[name], 0)
    got = run(broker, f"{name}-on-krc", f"-m krc.confluent {PROGRAMS[name]}", COUNT)
    same(f"{name}: the committed offset", want, got)


def check_types(broker: Broker, _: str) -> None:
    """A program that passed mypy still does after its import has changed."""
    before = (HERE / "programs/typed.py").read_text()
    names = "import Consumer, DeserializingConsumer"
    after = before.replace(
        f"confluent_kafka {names},", f"krc.confluent {names}\nfrom confluent_kafka import"
    )
    same("the import is changed", True, before != after)
    Path(broker.folder, "before.py").write_text(before)
    Path(broker.folder, "after.py").write_text(after)
    python("-m mypy --strict before.py after.py", Path(broker.folder))


CHECKS = dict.fromkeys(PROGRAMS, check_program) | {"mypy": check_types}
