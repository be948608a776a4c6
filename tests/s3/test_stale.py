"""What a restore, verify and a prune make of metadata that is old, or of another topic."""

import shutil
import time
import uuid

import pytest
from archived import files_of, put, rows, run
from logs import TIME, Record, krc, write_log
from servers import error
from test_disasters import Target

SEGMENTS = ["--format", "segment"]
FUTURE = ["--before", "@now"]


class Topic:
    def __init__(self, cluster, tmp_path, *settings):
        self.cluster, self.name, self.tmp_path = cluster, uuid.uuid4().hex, tmp_path
        self.servers = ["-b", cluster.bootstrap]
        self.create(*settings)

    def create(self, *settings):
        self.cluster.helper("create", self.name, 1, "retention.ms=-1", *settings)

    def fill(self, count):
        records = [Record(b"v", b"%d" % i, TIME) for i in range(count)]
        log = write_log(self.tmp_path / uuid.uuid4().hex, records, f"{self.name}-0", per_batch=2)
        krc("restore", "-d", log, *self.servers, "--execute", "--force")  # also if it is compacted

    def save(self, archive, *flags):
        krc("replay", *self.servers, "-t", self.name, "--to", archive, *flags)


def pruned_histories(archive, *flags):
    return [row["history"] for row in rows("prune", archive, *FUTURE, *flags)]


@pytest.mark.parametrize("in_bucket", [False, True])
@pytest.mark.parametrize("flags", [[], ["--with-groups"]])
@pytest.mark.parametrize("policies", [("compact", "delete"), ("delete", "compact")])
def test_a_policy_belongs_to_its_history(cluster, prefix, tmp_path, in_bucket, flags, policies):
    archive = prefix if in_bucket else tmp_path / "archive"
    flags = [*SEGMENTS, "--rotate", 1, "--new-history", *flags]
    topic = Topic(cluster, tmp_path, f"cleanup.policy={policies[0]}")
    topic.fill(10)
    topic.save(archive, *flags)
    cluster.helper("delete", topic.name)
    topic.create(f"cleanup.policy={policies[1]}")
    topic.fill(10)
    run("replay", *topic.servers, "-t", topic.name, "--to", archive, *flags)
    ordinary = [policies.index("delete") + 1]
    assert pruned_histories(archive) == pruned_histories(archive, *topic.servers) == ordinary
    assert pruned_histories(archive, "--force") == [1, 2]


@pytest.mark.parametrize("in_bucket", [False, True])
def test_a_run_without_new_records_refreshes_the_policy(cluster, prefix, tmp_path, in_bucket):
    archive = prefix if in_bucket else tmp_path / "archive"
    topic = Topic(cluster, tmp_path)
    topic.fill(10)
    for policy, pruned in ("delete", [1]), ("compact", []), ("delete", [1]):
        cluster.helper("config", topic.name, "cleanup.policy", policy)
        topic.save(archive, "--rotate", 1)
        assert pruned_histories(archive) == pruned


def test_a_point_that_is_ahead_of_the_manifest(cluster, tmp_path):
    topic, archive = Topic(cluster, tmp_path), tmp_path / "archive"
    topic.fill(6)
    topic.save(archive, *SEGMENTS, "--with-groups")
    copy = shutil.copytree(archive, tmp_path / "copy")
    cluster.helper("send", topic.name, 0, 6, 4, 10)
    topic.save(archive, *SEGMENTS, "--with-groups")
    shutil.copytree(archive / "_krc", copy / "_krc", dirs_exist_ok=True)
    krc("verify", "-d", archive)
    assert b"krc.db ends earlier" in krc("verify", "-d", copy, status=3).stdout
    shutil.copy(copy / "krc.db", archive)
    assert Target(cluster).plan("-d", archive, status=3) == 6


def test_a_bucket_that_got_the_expiry_but_no_deletions(cluster, prefix, tmp_path):
    for count in 50, 100, 150:
        log = write_log(tmp_path / str(count), [Record(b"x", None, TIME)] * count, per_batch=50)
        krc("replay", "-d", log, "--to", prefix, *SEGMENTS)
    before = files_of(prefix)
    krc("prune", prefix, *FUTURE, "--execute")
    deleted = before.keys() - files_of(prefix).keys()
    put(prefix, {name: before[name] for name in deleted})
    for command in ["read", "-d"], ["verify", "-d"], ["files"]:
        done = krc(*command, prefix)
        assert b"present but left out" in done.stdout + done.stderr
    target = Target(cluster)
    target.plan("-d", prefix)
    assert "present but left out" in target.said
    krc("prune", prefix, "--before", "@2000-01-01", "--execute")
    assert deleted and deleted <= files_of(prefix).keys()


@pytest.mark.parametrize("flags", [[], ["--with-groups"]])
def test_two_archives_in_one_directory(cluster, tmp_path, flags):
    for _ in range(2):
        topic = Topic(cluster, tmp_path)
        cluster.helper("send", topic.name, 0, 0, 6, 10)
        topic.save(tmp_path / topic.name, *SEGMENTS, *flags)
        shutil.copytree(tmp_path / topic.name, tmp_path / "both", dirs_exist_ok=True)
    target = Target(cluster)
    assert target.plan("-d", tmp_path / "both") == 12 and "no krc.db lists" in target.said
    target.plan("-d", tmp_path / "both", "--strict", status=3)
    krc("verify", "-d", tmp_path / "both", status=3)


@pytest.mark.parametrize(("format", "flag"), [("segment", "-d"), ("jsonl", "--jsonl")])
def test_a_store_elsewhere(cluster, tmp_path, format, flag):
    log, archive = write_log(tmp_path / "log", [Record(b"x")] * 150), tmp_path / "archive"
    flags = ["--format", format, "--rotate", 1, "--store", tmp_path / "store", "-o", 50]
    krc("replay", "-d", log, "--to", archive, *flags)
    target = Target(cluster)
    assert target.plan(flag, archive, "--strict") == 100
    (tmp_path / "store").unlink()
    for lock in (archive / "krc.lock").read_text(), "4711\n":
        (archive / "krc.lock").write_text(lock)
        assert target.plan(flag, archive) == 100 and "cannot tell" in target.said
        target.plan(flag, archive, "--strict", status=3)


def test_a_range_is_read_without_the_right_to_read_points(cluster, prefix, proxy, tmp_path):
    topic = Topic(cluster, tmp_path)
    topic.fill(3)
    window = "-o@1", f"--until=@{int(time.time() * 1000) + 1}"
    run("backup", *topic.servers, "-t", topic.name, "--to", prefix)
    proxy.answer = lambda r: (
        error(403, "AccessDenied") if "/_krc/points/" in r.path else proxy.forward(r)
    )
    done = krc("read", "-d", prefix, *window, "--strict", "-f%o ", text=True)
    assert done.stdout == "0 1 2 " and "cannot check whether" in done.stderr
