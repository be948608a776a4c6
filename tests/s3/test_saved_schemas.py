"""Segments that are decoded when their registry is gone.  Apicurio 2.3 is the registry; a mock has
the contexts and GUIDs that it lacks."""

import json
import uuid
from urllib.request import Request, urlopen

import pytest
from apicurio import apicurio
from confluent_kafka import Producer
from logs import KRC, Record, krc, write_log
from processes import start, wait_until
from servers import NOBODY, Mock

CITY = {"type": "record", "name": "City", "fields": [{"name": "name", "type": "string"}]}
USER = {"type": "record", "name": "User", "fields": [{"name": "city", "type": "City"}]}
REFERENCES = [{"name": "City", "subject": "city", "version": 1}]
OSLO, DECODED = b"\x08Oslo", {"city": {"name": "Oslo"}}
GUID = uuid.UUID(int=7)


def framed(number, data=OSLO):
    return b"\0" + number.to_bytes(4, "big") + data


def decoded(archive, *flags, kind="avro"):
    done = krc("read", "-d", archive, "--decode", f"value={kind}", "-f", r"%s\n", *flags)
    return [json.loads(line) for line in done.stdout.splitlines()]


def register(url, subject, schema, **more):
    body = json.dumps({"schema": schema, **more}).encode()
    kind = {"Content-Type": "application/vnd.schemaregistry.v1+json"}
    return json.load(urlopen(Request(f"{url}/subjects/{subject}/versions", body, kind)))["id"]


def test_a_backup_outlives_apicurio(cluster, prefix, tmp_path):
    places = prefix, tmp_path / "archive"
    with apicurio(tmp_path) as url:
        city = register(url, "city", json.dumps(CITY))
        user = register(url, "typed-avro-value", json.dumps(USER), references=REFERENCES)
        text = 'syntax = "proto3"; message City { string name = 1; }'
        message = register(url, "typed-proto-value", text, schemaType="PROTOBUF")
        producer = Producer({"bootstrap.servers": cluster.bootstrap})
        for topic, value, headers in (
            ("typed-avro", framed(user), {}),
            ("typed-proto", framed(message, b"\0\n\x04Oslo"), {}),
            ("typed-own", OSLO, {"apicurio.value.contentId": city.to_bytes(8, "big")}),
        ):
            cluster.helper("create", topic, 1)
            producer.produce(topic, value, headers=headers)
        assert producer.flush(60) == 0
        for place in places:
            source = "-b", cluster.bootstrap, "-t", "^typed-.*", "--registry", url
            done = krc("replay", *source, "--to", place, "--format=segment", "--with-groups", "-q")
            assert b"--registry" not in done.stderr
    for i, place in enumerate(places):
        city, lines = [DECODED["city"]], tmp_path / f"lines{i}"
        assert decoded(place, "-t", "typed-avro") == [DECODED]
        assert decoded(place, "-t", "typed-avro", "--registry", url) == [DECODED]
        assert decoded(place, "-t", "typed-proto", kind="protobuf:registry") == city
        assert decoded(place, "-t", "typed-own", "-Xdecode.frame=apicurio-content-8") == city
        krc("replay", "-d", place, "-t", "typed-avro", "--decode", "value=avro", "--to", lines)
        assert DECODED in json.loads((lines / "typed-avro-0.jsonl").read_text()).values()
        krc("verify", "-d", place)


class Registry(Mock):
    """Its reference fails while `is_broken`."""

    def __init__(self, is_broken=False):
        self.asked, self.is_broken = [], is_broken
        super().__init__(self.respond)

    def respond(self, request):
        self.asked.append(path := request.path.partition("?")[0])
        if path in ("/schemas/ids/1", f"/schemas/guids/{GUID}"):
            body = {"schema": json.dumps(USER), "subject": ":.eu:t-value", "references": REFERENCES}
        elif path == "/subjects/%3A.eu%3Acity/versions/1":
            if self.is_broken:
                return 403, {}, b""
            body = {"schema": json.dumps(CITY)}
        else:
            return 404, {}, b'{"error_code":40403}'
        return 200, {}, json.dumps(body).encode()


def test_contexts_and_guids_are_saved_before_their_records(tmp_path):
    header = (b"__value_schema_id", b"\1" + GUID.bytes)
    log = write_log(tmp_path / "log", [Record(framed(1)), Record(OSLO, headers=[header])])
    archive = tmp_path / "archive"
    replay = "replay", "-d", log, "--to", archive, "--format=segment", "--registry"
    with Registry(is_broken=True) as registry:
        assert b"cannot save a schema" in krc(*replay, registry.url, status=1).stderr
        assert not list(archive.rglob("*.log"))
        registry.is_broken = False
        krc(*replay, registry.url)
    assert decoded(archive) == decoded(archive / "t-0") == [DECODED] * 2
    for file in archive.glob("_krc/registry/*"):
        file.write_bytes(file.read_bytes().replace(b"string", b"double"))
    assert b"is damaged" in krc("verify", "-d", archive, status=1).stdout
    assert b"is damaged" in krc("read", "-d", archive, "--decode", "value=avro", status=1).stderr


@pytest.mark.parametrize("status", [401, 403, 503])
def test_a_registry_that_never_worked_stops_no_backup(tmp_path, status):
    log = write_log(tmp_path / "log", [Record(framed(1)), Record(framed(2))])
    replay = "replay", "-q", "-d", log, "--format=segment", "-Xdefault.api.timeout.ms=100"
    with Mock(lambda request: (status, {}, b"")) as registry:
        line = *replay, "--registry", registry.url, "--to", tmp_path / "archive"
        for flag in "--strict", "-Xsave.schemas=true":
            assert b"cannot save a schema" in krc(*line, flag, status=1).stderr
        assert krc(*line).stderr.count(b"saved without their schemas") == 1
    assert krc("read", "-d", tmp_path / "archive", "-f", "%o ").stdout == b"0 1 "


def test_a_registry_that_has_worked_is_needed(tmp_path):
    replay = "replay", "-d", tmp_path / "log", "--to", tmp_path / "archive", "--format=segment"
    write_log(tmp_path / "log", [Record(framed(1))])
    with Registry() as registry:
        krc(*replay, "--registry", registry.url)
    write_log(tmp_path / "log", [Record(framed(1)), Record(framed(2))])
    with Mock(lambda request: (401, {}, b"")) as registry:
        assert b"cannot save a schema" in krc(*replay, "--registry", registry.url, status=1).stderr


def test_a_follower_does_without_a_registry_that_refuses_it(cluster, prefix):
    producer = Producer({"bootstrap.servers": cluster.bootstrap})
    cluster.helper("create", "refused-avro", 1)
    producer.produce("refused-avro", framed(1))
    assert producer.flush(60) == 0
    line = "replay", "-b", cluster.bootstrap, "-t", "refused-avro", "--to", str(prefix), "--follow"
    with Mock(lambda request: (401, {}, b"")) as registry:
        flags = "--format=segment", "-Xcommit.max.delay.ms=100", "--registry", registry.url
        follower = start(KRC, *line, *flags)
        try:
            wait_until("the record", lambda: "refused-avro-0/" in str(prefix.names()))
        finally:
            follower.terminate()
        assert follower.wait() == 0


def test_keys_that_only_look_like_ids_cost_few_requests(tmp_path):
    log = write_log(tmp_path / "log", [Record(framed(1), framed(i)) for i in range(2, 2002)])
    replay = "replay", "-d", log, "--format=segment", "--to"
    with Registry() as registry:
        done = krc(*replay, tmp_path / "archive", "--registry", registry.url)
    assert len(registry.asked) < 210 and b"keys of topic t seem to have no schemas" in done.stderr
    assert decoded(tmp_path / "archive") == [DECODED] * 2000
    krc(*replay, tmp_path / "unasked", f"-Xschema.registry.url={NOBODY}")


def test_a_registry_that_is_down_holds_up_only_its_topics(cluster, prefix):
    producer = Producer({"bootstrap.servers": cluster.bootstrap})
    for topic, value in (("mixed-avro", framed(1)), ("mixed-text", b"text")):
        cluster.helper("create", topic, 1)
        producer.produce(topic, value)
    assert producer.flush(60) == 0
    line = "replay", "-b", cluster.bootstrap, "-t", "^mixed-.*", "--to", str(prefix), "--follow"
    with Registry(is_broken=True) as registry:
        flags = "--format=segment", "-Xcommit.max.delay.ms=100", "--registry", registry.url
        follower = start(KRC, *line, *flags)
        try:
            wait_until("the other topic", lambda: prefix.names() and len(registry.asked) > 2)
            assert "mixed-avro" not in str(prefix.names())
            registry.is_broken = False
            wait_until("both topics", lambda: "mixed-avro" in str(prefix.names()))
        finally:
            follower.terminate()
            follower.wait()
    assert decoded(prefix, "-t", "mixed-avro") == [DECODED]
