"""Replays with levels of fields, and replays beside the objects of Kafka Connect."""

import random
import shutil

from conftest import Prefix
from logs import TIME, Record, krc, write_log
from servers import BUCKET
from tenants import BY_TENANT, HOUR, OF_CONNECT, assert_each_once_with_its_tenant, tenants
from test_client import replay
from test_commits import killed_after
from test_missing import damage, interrupted

BY_TIME = "--partition-by", "year,month,day,hour"


def test_hostile_values_and_kills(prefix, proxy, tmp_path):
    records = list(tenants(random.Random(1), 100, 24))
    log = write_log(tmp_path / "log", records, per_batch=20)
    words = "replay", "-d", log, "--to", prefix.url, "--rotate=1", *BY_TENANT
    for n in 20, 45, 70:
        assert killed_after(proxy, n, (), *words) != 0
    krc(*words, "-Xs3.missing.files=reread")
    krc("verify", "--strict", "-d", prefix)
    assert_each_once_with_its_tenant(prefix.download(tmp_path / "copy"), len(records))
    assert krc("read", "-d", prefix).stdout.splitlines() == [record.value for record in records]
    krc("prune", prefix, "--before=@now", "--execute")
    assert not prefix.names() and not prefix.uploads()


def test_damaged_uploads_get_their_own_records_again(minio, prefix, proxy, tmp_path):
    log = write_log(tmp_path / "log", list(tenants(random.Random(2), 60, 5)))
    flags = "--format=parquet", *BY_TENANT
    for upload, _ in interrupted(proxy, log, prefix, *flags)[::3]:
        damage(minio, upload)
    assert "again, because its upload" in replay(log, prefix, *flags)
    krc("verify", "--strict", "-d", prefix)
    assert_each_once_with_its_tenant(prefix.download(tmp_path / "copy"), 60)


def test_a_refusal_leaves_nothing(prefix, tmp_path):
    log = write_log(tmp_path / "log", [Record(b'{"tenant":%d}' % i) for i in range(1001)])
    assert "more than 1000 values" in replay(log, prefix, *BY_TENANT, status=2)
    assert not prefix.names() and not prefix.names(own=True)


def test_beside_kafka_connect(prefix, tmp_path):
    log = write_log(tmp_path / "log", [Record(b"%d" % i, timestamp=TIME) for i in range(4)])
    for name in OF_CONNECT:
        prefix.call("put_object", name, Body=name.encode())
    prefix.call("create_multipart_upload", f"{HOUR}/t+0+0000000100.snappy.parquet")
    foreign, uploads = prefix.contents(), prefix.uploads()
    for more in "--until=2", "--recover", "--until=4":
        assert replay(log, prefix, *BY_TIME, "-q", more) == ""
    assert b"faults 0, notes 0" in krc("verify", "--strict", "-d", prefix).stdout
    assert krc("read", "--strict", "-d", prefix).stdout == b"0\n1\n2\n3\n"
    assert len(prefix.files()) == 2
    krc("prune", prefix, "--before=@now", "--execute")
    assert (prefix.contents(), prefix.uploads()) == (foreign, uploads)


def fill(minio, prefix, directory, count):
    """Copies an object on MinIO's disk, because so many requests would take long."""
    prefix.call("put_object", f"{directory}/t+0+0", Body=b"")
    first = minio.data / BUCKET / prefix.key / directory / "t+0+0"
    for i in range(1, count):
        shutil.copytree(first, first.with_name(f"t+0+{i}"))


def test_many_foreign_objects_are_skipped(minio, proxy, tmp_path):
    prefix, log = Prefix(minio), write_log(tmp_path / "log", [Record(b"0")])
    fill(minio, prefix, "other/partition=0", 2100)
    fill(minio, prefix, "t/year=2020", 2100)

    def count_pages(*words, status=0):
        paths = []
        proxy.answer = lambda request: paths.append(request.path) or proxy.forward(request)
        done = krc(*words, status=status)
        return sum("max-keys=1000" in path for path in paths), done.stdout + done.stderr

    # A file without a manifest is found behind any number of its topic's objects.
    words, own = ("replay", "-d", log, "--to", prefix, *BY_TIME), f"{HOUR}/t-0.{0:020}.jsonl"
    prefix.call("put_object", own, Body=b"")
    pages, said = count_pages(*words, status=1)
    assert pages == 1 + 3 and own.encode() in said
    prefix.call("delete_object", own)
    krc(*words)
    # The first page has _krc/, the next two end the foreign runs, and the last has the file.
    assert count_pages("read", "-q", "--strict", "-d", prefix) == (4, b"0\n")


def test_dropped_paths_are_checked_at_the_first_record(minio, proxy, tmp_path):
    log, right, wrong = write_log(tmp_path / "log", []), Prefix(minio), Prefix(minio)
    replay(log, right, "--drop=value.email")
    replay(log, wrong, "--drop=value.emial")
    write_log(log, [Record(b'{"id":7,"email":"secret"}')], per_batch=1)
    replay(log, right, "--drop=value.email")
    assert krc("read", "-d", right).stdout == b'{"id":7}\n'
    assert "value.emial" in replay(log, wrong, "--drop=value.emial", status=2)
    assert not wrong.names()
    # Once it is checked, the field may disappear from the log.
    write_log(log, [Record(b'{"id":7}'), Record(b'{"id":8}')], per_batch=1)
    replay(log, right, "--drop=value.email")
    assert krc("read", "-d", right).stdout == b'{"id":7}\n{"id":8}\n'
