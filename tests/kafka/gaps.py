"""Missing offsets on a real broker: lost segments, a policy that was changed, and a principal with
only the permissions of `kafka-acls --consumer`."""
import glob
import os
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

from common import check, differ, run
from kafka import Broker, Helper
from processes import wait_until
from tools import tool

AUTHORIZER = """\
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
allow.everyone.if.no.acl.found=true
"""


def read(*flags):
    return run("read", "-q", "-f", "", "--account", "json", *flags)


def expect(done, status, words="", **counts):
    (row,) = done.expect(status).expect_word(words).account().values()
    check(f"{done.line}, account", differ([counts], [{name: row[name] for name in counts}]))


def write_topics(broker, helper):
    for topic in ("middle", "tail"):
        helper("create", topic, 1, "segment.ms=1")
        for offset in range(6):
            helper("send", topic, 0, offset, 1, 10)
    helper("create", "keyed", 1, "segment.ms=1")
    for key in "abcdef":
        helper("send-key", "keyed", key)
        time.sleep(0.01)
    helper("create", "changed", 1, "segment.ms=1", "cleanup.policy=compact",
           "min.cleanable.dirty.ratio=0")
    for key in "abbbbc":
        helper("send-key", "changed", key)
    wait_until("compaction", lambda: read("-b", broker.bootstrap, "-t", "changed", "-e")
               .account()["changed", 0]["absent"] == 3)
    helper("config", "changed", "cleanup.policy", "delete")


def lose_segments(broker):
    """Each record has a segment. `middle` and `keyed` lose offset 2, and `tail` 2 to 4."""
    for topic, offset in (("middle", 2), ("keyed", 2),
                          ("tail", 2), ("tail", 3), ("tail", 4), ("tail", 5)):
        files = glob.glob(f"{broker.logs}/{topic}-0/{offset:020}.*")
        check(f"{topic} has a segment at {offset}", None if files else "it has none")
        for path in files:
            os.remove(path)
    open(f"{broker.logs}/tail-0/{5:020}.log", "x").close()


def check_with_all_rights(broker):
    cluster = ("-b", broker.bootstrap, "-e")
    expect(read(*cluster, "-t", "middle"), 3, "cleanup.policy=delete", delivered=5, lost=1)
    expect(read(*cluster, "-t", "changed"), 3, "set log.gaps=compacted", delivered=3, lost=3)
    for source in (cluster, ("-d", broker.logs)):
        expect(read(*source, "-t", "changed", "-X", "log.gaps=compacted"), 0, absent=3, lost=0)


def check_as_a_consumer(broker):
    acls = "org.apache.kafka.tools.AclCommand", "--bootstrap-server", broker.bootstrap
    tool(*acls, "--add", "--allow-principal", "User:ANONYMOUS", "--consumer", "--group", "g",
         "--topic", "middle", "--topic", "tail", "--topic", "keyed", "--topic", "changed")
    # Read and Describe on each topic, and Read on the group
    wait_until("the ACLs", lambda: tool(*acls, "--list").count("User:ANONYMOUS") == 9)
    cluster = ("-b", broker.bootstrap, "-e")
    expect(read(*cluster, "-t", "middle"), 3, "has no key", delivered=5, absent=0, lost=1)
    expect(read(*cluster, "-t", "keyed"), 0, "DescribeConfigs", delivered=5, absent=1, lost=0)
    expect(read(*cluster, "-t", "keyed", "--strict"), 3, "offsets 2 to 2", absent=1, lost=0)
    for start in "beginning", "2":
        expect(read(*cluster, "-t", "changed", "-o", start, "--strict"), 0, lost=0)
    expect(read(*cluster, "-t", "middle", "-X", "log.gaps=compacted"), 0, absent=1, lost=0)
    with ThreadPoolExecutor() as pool:  # each probes for five seconds
        auto, compacted, lost = pool.map(
            lambda gaps: read(*cluster, "-t", "tail", "-X", f"log.gaps={gaps}"),
            ("auto", "compacted", "lost"))
    expect(auto, 3, "DescribeConfigs", to=2, delivered=2)
    expect(compacted, 0, to=5, absent=3)
    expect(lost, 3, "offsets 2 to 4", to=5, lost=3)


def check_gaps():
    with tempfile.TemporaryDirectory() as folder, Broker(folder, more=AUTHORIZER) as broker:
        with Helper(broker.bootstrap, folder) as helper:
            write_topics(broker, helper)
        broker.stop()
        lose_segments(broker)
        broker.start()
        check_with_all_rights(broker)
        check_as_a_consumer(broker)
