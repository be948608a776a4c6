#!/usr/bin/env python3
"""Compares krc with Apache Kafka: `make check-brokers`; `check.py SCENARIO...` runs some
scenarios."""
import glob
import os
import signal
import sys

from advice import check_advice
from broker import check_broker
from changing import check_changing
from cluster import check_cluster
from common import KRC, attempt, check, summary
from confluent.scenario import check_confluent
from cutover import check_cutover
from daemon import check_daemon
from decode import check_decode
from disasters import check_disasters
from drill import check_drill
from elections import check_elections
from gaps import check_gaps
from groups import check_groups
from help_examples import check_help_examples
from kerberos import check_kerberos
from ledger.scenario import check_ledger
from logins import check_logins
from lookups import check_lookups
from metrics import check_metrics
from mature.scenario import check_mature
from migrate import check_migrate
from mirror import check_mirror
from nights import check_nights
from offsets import check_offsets
from pool import check_pool
from processes import end_all, start
from python import check_python, check_registry, check_sql
from reading import check_reading
from refused import check_refused
from restore import check_restore
from restore_kills import check_restore_kills
from restore_policy import check_restore_policy
from restore_settings import check_restore_settings
from resumed import check_resumed
from rights import check_rights
from rolling import check_rolling
from secure import check_secure
from segments import check_segments
from service import check_service
from stalls import check_stalls
from static import check_static
from stress import check_stress
from tiered.scenario import check_tiered
from translate import check_translate
from txns import check_txns
from versions import check_versions
from views import check_views


def check_with_bucket(script):
    """Runs a scenario that needs MinIO, boto3 and librdkafka."""
    paths = "tests/s3:tests/formats:tests/tooling"
    environment = {**os.environ, "PYTHONPATH": paths, "MINIO": "build/minio/bin/minio"}
    process = start("build/judges/bin/python", "-B", f"tests/kafka/{script}", env=environment)
    check(script, process.wait() or None)


def check_with_package(script):
    """Runs a scenario that needs librdkafka, or also krc's package."""
    environment = {**os.environ, "PYTHONPATH": f"tests/kafka:{os.path.dirname(KRC)}/python"}
    scenario = f"tests/kafka/{script}"
    process = start("build/judges/bin/python", "-B", scenario, env=environment)
    check(script, process.wait() or None)


SCENARIOS = {
    "segments": lambda: check_segments(sorted(glob.glob("tests/data/fixtures/kafka-*"))),
    "online": check_broker,
    "decode": check_decode,
    "registry": check_registry,
    "stress": check_stress,
    "cluster": check_cluster,
    "elections": check_elections,
    "truncations": lambda: check_with_package("truncations.py"),
    "gaps": check_gaps,
    "lookups": check_lookups,
    "tiered": check_tiered,
    "metrics": check_metrics,
    "stalls": check_stalls,
    "refused": check_refused,
    "secure": check_secure,
    "kerberos": check_kerberos,
    "rights": check_rights,
    "groups": check_groups,
    "service": check_service,
    "pool": check_pool,
    "reading": check_reading,
    "daemon": check_daemon,
    "advice": check_advice,
    "help-examples": check_help_examples,
    "confluent": check_confluent,
    "txns": check_txns,
    "views": check_views,
    "offsets": check_offsets,
    "migrate": check_migrate,
    "logins": check_logins,
    "restore": check_restore,
    "restore-kills": check_restore_kills,
    "restore-policy": check_restore_policy,
    "restore-settings": check_restore_settings,
    "standby": lambda: check_with_package("standby.py"),
    "changing": check_changing,
    "disasters": check_disasters,
    "drill": check_drill,
    "nights": check_nights,
    "years": lambda: check_with_bucket("years.py"),
    "takeover": lambda: check_with_bucket("takeover.py"),
    "python": check_python,
    "sql": check_sql,
    "frameworks": lambda: check_with_package("frameworks/scenario.py"),
    "sound": lambda: check_with_package("sound/scenario.py"),
    "jobs": lambda: check_with_package("jobs/scenario.py"),
    "ledger": check_ledger,
    "versions": check_versions,
    "mirror": check_mirror,
    "rolling": check_rolling,
    "cutover": check_cutover,
    "mature": check_mature,
    "translate": check_translate,
    "resumed": check_resumed,
    "static": check_static,
}
ON_REQUEST = ("versions", "mirror", "rolling", "cutover", "mature",
              "translate", "static", "restore-settings", "resumed", "takeover")
DEFAULT = [name for name in SCENARIOS if name not in ON_REQUEST]


def main():
    names = sys.argv[1:] or DEFAULT
    unknown = sorted({*names} - {*SCENARIOS})
    if unknown:
        sys.exit(f"no scenario {unknown[0]}; there are {', '.join(SCENARIOS)}")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    # a shell that begins this in the background ignores it, and so would what is begun here, until
    # it has a handler of its own
    signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        for name in names:
            attempt(name, SCENARIOS[name])
    finally:
        end_all()
    sys.exit(summary())


main()
