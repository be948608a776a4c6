"""Programs for confluent-kafka run on krc without a changed line.

They read a log directory, which librdkafka cannot do.  So their results prove that krc has read it.
"""

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import confluent_kafka
import pytest
from confluent_kafka.error import ValueDeserializationError

from krc.confluent import Consumer, DeserializingConsumer, Message
from krc.testing import write_log

Config = dict[str, Any]

START = "import json, os, sys\nconfig = json.loads(os.environ['CONFIG'])\n"
READ = "consumer = Chosen(config)\nconsumer.subscribe(['t'])\nprint(consumer.poll(30).value())\n"
INSTALL = "import krc.confluent\nkrc.confluent.install()\n"


@pytest.fixture(autouse=True)
def config(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Config:
    write_log(tmp_path / "logs", "t", [b"1", b"two"])
    properties = {"log.dirs": str(tmp_path / "logs"), "group.id": "g"}
    monkeypatch.setenv("CONFIG", json.dumps(properties))
    monkeypatch.chdir(tmp_path)
    return properties


def python(*arguments: str) -> tuple[int, str, str]:
    done = subprocess.run([sys.executable, *arguments], capture_output=True, text=True, timeout=120)
    return done.returncode, done.stdout, done.stderr


def run_unchanged(program: str) -> tuple[int, str, str]:
    Path("program.py").write_text(START + program)
    return python("-m", "krc.confluent", "program.py")


def test_each_way_to_import_a_consumer() -> None:
    imports = [
        "confluent_kafka import Consumer",
        "confluent_kafka.cimpl import Consumer",
        "confluent_kafka import DeserializingConsumer",
        "confluent_kafka.deserializing_consumer import DeserializingConsumer",
    ]
    program = "".join(f"{INSTALL}from {one} as Chosen\n{READ}" for one in imports)
    assert python("-c", START + program) == (0, "b'1'\n" * 4, "")


def test_a_late_call_names_the_modules_and_keeps_an_instrumentation() -> None:
    Path("early.py").write_text(
        "import confluent_kafka\n"
        "class Traced(confluent_kafka.Consumer):\n"
        "    def poll(self, timeout): return print('span') or super().poll(timeout)\n"
        "confluent_kafka.Consumer = Traced\n"
    )
    program = f"import early\n{INSTALL}from confluent_kafka import Consumer as Chosen\n{READ}"
    status, out, err = python("-c", START + program)
    assert (status, out) == (0, "span\nb'1'\n") and "do not use krc: early;" in err


def test_a_wrapper_that_cannot_be_kept_is_named() -> None:
    program = f"""
import confluent_kafka, functools
class Traced(confluent_kafka.Consumer): pass
Traced.poll = functools.wraps(poll := Traced.poll)(lambda *arguments: poll(*arguments))
confluent_kafka.Consumer = Traced
{INSTALL}from confluent_kafka import Consumer as Chosen\n{READ}"""
    status, out, err = python("-c", START + program)
    assert (status, out) == (0, "b'1'\n") and "a wrapper of Consumer.poll is left out" in err


@pytest.mark.parametrize("command", ["app/main.py", "-m app.main"])
def test_a_program_sees_what_python_would_show_it(command: str) -> None:
    os.mkdir("app")
    Path("app/main.py").write_text(
        "import atexit, sys\n"
        "atexit.register(lambda: print(sys.argv, sys.modules['__main__'].mark))\n"
        "mark = 'still there'\n"
        "print(__name__, __file__, sys.argv, sys.path[0])\n"
        "sys.exit(7)\n"
    )
    arguments = *command.split(), "-m", "--help"
    assert python("-m", "krc.confluent", *arguments) == python(*arguments)


@pytest.mark.parametrize(
    "arguments, says", [("", "usage:"), ("no.py", 'no file "no.py"'), ("-m no", 'no module "no"')]
)
def test_a_wrong_command_line(arguments: str, says: str) -> None:
    status, _, err = python("-m", "krc.confluent", *arguments.split())
    assert status == 2 and says in err and "Traceback" not in err


def test_aioconsumer_assigns_in_its_callback() -> None:
    assert run_unchanged("""
import asyncio
from confluent_kafka.aio import AIOConsumer

async def on_assign(consumer, partitions):
    partitions[0].offset = 1
    await consumer.assign(partitions)

async def on_revoke(consumer, partitions):
    print((await consumer.commit(asynchronous=False))[0].offset)
    await consumer.assign([])

async def main():
    async with AIOConsumer(config) as consumer:
        await consumer.subscribe(["t"], on_assign=on_assign, on_revoke=on_revoke)
        print((await consumer.poll(30)).value())

asyncio.run(main())
""") == (0, "b'two'\n2\n", "")


def test_a_daemon_thread_that_polls_ends_quietly() -> None:
    program = """
import atexit, threading
atexit.register(lambda: thread.join())  # it runs after krc has shut that thread out
from krc.confluent import Consumer

def work():
    while True:
        consumer.poll(0.01)

consumer = Consumer(config)
(thread := threading.Thread(target=work, daemon=True)).start()
"""
    assert python("-c", START + program) == (0, "", "")


def test_deserializers(config: Config) -> None:
    config["value.deserializer"] = lambda value, context: (context.topic, int(value))
    with DeserializingConsumer[str, tuple](config) as consumer:
        consumer.subscribe(["t"])
        assert (message := consumer.poll(30)).value() == ("t", 1)
        assert isinstance(message, confluent_kafka.Message) and isinstance(message, Message)
        with pytest.raises(ValueDeserializationError):
            consumer.poll(30)
    with pytest.raises(confluent_kafka.KafkaException, match="use DeserializingConsumer"):
        Consumer(config)


WORKERS = """
import concurrent.futures, multiprocessing
from confluent_kafka import Consumer

def read():
    with Consumer(config) as consumer:
        consumer.subscribe(["t"])
        return consumer.poll(30).value()

def in_worker(function):
    context = multiprocessing.get_context(sys.argv[1])
    with concurrent.futures.ProcessPoolExecutor(1, context) as pool:
        return pool.submit(function).result()

def in_another_worker():
    return in_worker(read)

if __name__ == "__main__":
    with multiprocessing.get_context(sys.argv[1]).Pool(1) as pool:
        print(pool.apply(read), in_worker(in_another_worker))
"""


@pytest.mark.parametrize("method", ["forkserver", "spawn", "fork"])
@pytest.mark.parametrize("program", ["program.py", "-m program"])
def test_worker_processes_use_krc(method: str, program: str) -> None:
    Path("program.py").write_text(START + WORKERS)
    assert python("-m", "krc.confluent", *program.split(), method) == (0, "b'1' b'1'\n", "")


@pytest.mark.parametrize("method", ["forkserver", "spawn"])
def test_install_reaches_worker_processes_that_do_not_call_it(method: str) -> None:
    Path("work.py").write_text(START + WORKERS)
    program = f"{INSTALL}import work\nprint(work.in_worker(work.read))"
    assert python("-c", program, method) == (0, "b'1'\n", "")
