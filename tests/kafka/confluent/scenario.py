"""confluent-kafka judges krc.confluent: the same program runs on both, and must say the same.

SEEDS sequences and half as many services and transactional loops, from FIRST_SEED on, run under
each protocol.  CONFLUENT_RUNS selects the runs whose names have one of its words.
"""

import concurrent.futures
import difflib
import os
import signal
import subprocess
import tempfile

from common import KRC, check
from kafka import Broker
from processes import start
from secure import OAUTH_MODULE, PLAIN_MODULE
from tools import tool

BUILD = os.path.dirname(KRC)
LIBRARIES = "confluent_kafka", "krc.confluent"
PROTOCOLS = "eager", "cooperative", "consumer"
AT_A_TIME = 16  # they mostly wait
RUN_SECONDS = 400
QUOTA = "--alter --client throttled --add-config consumer_byte_rate=15000"
SETTINGS = f"""\
connections.max.idle.ms=600000
transaction.max.timeout.ms=86400000
group.consumer.min.heartbeat.interval.ms=2000
group.consumer.heartbeat.interval.ms=2000
group.consumer.assignment.interval.ms=0
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS;User:alice
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,PROXIED:PLAINTEXT,\
USERS:SASL_PLAINTEXT
sasl.enabled.mechanisms=PLAIN,OAUTHBEARER
listener.name.users.connections.max.reauth.ms=600000
listener.name.users.oauthbearer.sasl.jaas.config={OAUTH_MODULE} required;
listener.name.users.plain.sasl.jaas.config={PLAIN_MODULE} required user_bob="secret";
"""


def run(program, *arguments):
    """Its lines, and why it has failed."""
    process = start(
        "build/judges/bin/python",
        "-Xfaulthandler",
        f"-Xpycache_prefix={BUILD}/pycache",
        f"tests/kafka/confluent/{program}.py",
        *map(str, arguments),
        env=os.environ | {"PYTHONPATH": f"{BUILD}/python", "PYTHONDONTWRITEBYTECODE": ""},
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )
    try:
        out, err = process.communicate(timeout=RUN_SECONDS)
    except subprocess.TimeoutExpired:
        process.send_signal(signal.SIGABRT)  # it shows its threads
        out, err = process.communicate()
    failure = f"{err[-1500:]}exit status {process.returncode}"
    return out.splitlines(), failure if process.returncode else None


def difference(want, got):
    lines = list(difflib.unified_diff(want[0], got[0], *LIBRARIES, lineterm=""))
    return "\n".join(filter(None, [*lines[:30], want[1], got[1]])) or None


def judge(bootstrap, program, *arguments):
    """krc has one try.  librdkafka has races of its own, so it gets more: it may apply a reset
    of an earlier assignment, or drop its requests after a slow heartbeat."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        want, got = pool.map(lambda one: run(program, bootstrap, one, *arguments), LIBRARIES)
    for _ in range(2):
        if want != got and got[1] is None:
            print("check-brokers: confluent-kafka runs again:", *arguments[:2], flush=True)
            want = run(program, bootstrap, LIBRARIES[0], *arguments)
    return difference(want, got)


def check_confluent():
    first, count = int(os.environ.get("FIRST_SEED", "1")), int(os.environ.get("SEEDS", "2"))
    with (
        tempfile.TemporaryDirectory() as folder,
        Broker(folder, more=SETTINGS, listeners=["USERS"]) as broker,
        concurrent.futures.ThreadPoolExecutor(AT_A_TIME) as pool,
    ):
        tool("kafka.admin.ConfigCommand", "--bootstrap-server", broker.bootstrap, *QUOTA.split())
        check("the topics", run("topics", broker.bootstrap)[1])
        seeds = range(first, first + count)
        jobs = [("service", p, seed) for seed in seeds[::2] for p in PROTOCOLS]
        jobs += [("sequence", p, seed) for seed in seeds for p in PROTOCOLS]
        jobs += [("transactions", p, seed) for seed in seeds[::2] for p in PROTOCOLS]
        cases, problem = run("cases")
        check("the list of cases", problem)
        jobs += [("cases", *case.split(), broker.ports["USERS"]) for case in cases]
        if words := set(os.environ.get("CONFLUENT_RUNS", "").split()):
            jobs = [job for job in jobs if words.intersection(job)]
        verdicts = pool.map(lambda job: judge(broker.bootstrap, *job), jobs)
        for job, verdict in zip(jobs, verdicts, strict=True):
            check(" ".join(map(str, job[:3])), verdict)
