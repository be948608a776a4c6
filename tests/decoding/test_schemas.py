"""A schema that krc cannot use is not the fault of its records."""

import json

import krc
import logs
import pytest
from krc import errors
from logs import Record, sized, write_log
from registry import Registry
from topics import field, record

LATEST = "/subjects/a%2FB%20c/versions/latest"


def rule(type, phase, **more):
    return {"ruleSet": {phase: [{"kind": "TRANSFORM", "mode": "WRITEREAD", "type": type, **more}]}}


def proto(text):
    return {"schema": text, "schemaType": "PROTOBUF"}


def register(topic, schema, **more):
    topic.type = "protobuf:registry" if "schemaType" in more else "avro"
    return topic.registry.register("t-value", schema, **more)


def warnings_in(caplog):
    events = [line.args[0] for line in caplog.records]
    return [event.message for event in events if event.kind == krc.Kind.SCHEMA_WARNING]


def read(topic, *flags, status=0):
    done = logs.krc("read", "-d", topic.logs, "-J", *topic.decode, *flags, status=status)
    values = [json.loads(line).get("value") for line in done.stdout.splitlines()]
    return values, done.stderr.decode()


def referring_to(version):
    return {"schema": '"int"', "references": [{"subject": "a/B c", "version": version}]}


UNUSABLE = {
    "cannot read the schema, line 1": proto('edition = "2023"; message A {}'),
    "cannot read the schema, line 2": proto('syntax = "proto3";\nmessage A { reserved 9, "old"; }'),
    "b.proto": proto('import "b.proto"; message A { optional B b = 1; }'),
    "unknown type": {"schema": '"Missing"'},
    "a reference is not valid": referring_to(-2),
    "its type is JSON": referring_to(70),
    "ENCRYPT_PAYLOAD": {"schema": '"bytes"', **rule("ENCRYPT_PAYLOAD", "encodingRules")},
}


@pytest.mark.parametrize("why", UNUSABLE)
def test_an_unusable_schema_has_its_own_error_and_one_warning(topic, caplog, why):
    topic.registry.add(70, "{}", schemaType="JSON")
    value = register(topic, **UNUSABLE[why]) + b"\0"
    write_log(topic.write([value] * 2).logs, [Record(value)], "u-0")
    for batch in topic.batches("t", "u"):
        with pytest.raises(errors.SchemaError, match=f"cannot use schema .*{why}") as caught:
            batch.decoded_values()
        assert not isinstance(error := caught.value, errors.DecodeError | ValueError)
        assert (error.topic, error.offset) == (batch.topic, batch[0].offset)
    (warning,) = warnings_in(caplog)
    values, said = read(topic, status=3)
    assert why in warning and values == [None] * 3 and said.count(warning) == 1


def test_a_schema_is_still_blamed_after_an_outage(topic):
    batch = topic.batch([register(topic, **referring_to(-2)) + b"\0"])
    topic.registry.faults = [(503, {})]
    for kind in errors.RegistryDownError, errors.SchemaError:
        with pytest.raises(kind):
            batch.decoded_values()


def test_a_file_with_another_fingerprint(topic):
    batch = topic.batch([b"\xc3\1" + bytes(9)])
    with pytest.raises(errors.SchemaError, match="fingerprint"):
        batch.decoded_values("avro:tests/data/decode/order.avsc")


def test_a_serializer_that_counts_maps_differently(topic):
    """Python's serializer gives N the indexes 0 and 1.  No serializer writes 0 and 2."""
    framed = topic.protobuf("message M { map<int32, int32> m = 1; message N {} }")
    sound, bad = topic.batch([framed(b"", b"\4\0\2"), framed(b"", b"\4\0\4")])
    with pytest.raises(errors.SchemaError, match="protobuf:FILE"):
        sound.decoded_value()
    with pytest.raises(errors.DecodeError) as caught:
        bad.decoded_value()
    assert type(caught.value) is errors.DecodeError
    assert topic.in_c(1) == [] and "counts maps differently" in topic.said


def test_bad_records_do_not_blame_their_schema(topic, caplog):
    other = register(topic, **proto("?"), **rule("ENCRYPT_PAYLOAD", "encodingRules"))
    for one in topic.batch([other, other, b"{}", topic.avro("string")("tea")[:-1]]):
        with pytest.raises(errors.DecodeError) as caught:
            one.decoded_value()
        assert type(caught.value) is errors.DecodeError
    assert warnings_in(caplog) == []


@pytest.mark.parametrize(
    "rules, count",
    [
        (rule("ENCRYPT", "domainRules", disabled=False), 1),
        (rule("ENCRYPT", "domainRules", disabled=True), 0),
        (rule("ENCRYPT_PAYLOAD", "encodingRules", disabled=True), 0),
        (rule("CEL", "domainRules"), 0),
        ({"ruleSet": None}, 0),
    ],
)
def test_encrypted_fields_get_one_warning(topic, caplog, rules, count):
    batch = topic.batch([register(topic, '"string"', **rules) + sized(b"Zm9v")] * 2)
    values, said = read(topic)
    assert batch.decoded_values() == values == ["Zm9v"] * 2
    assert len(warnings_in(caplog)) == said.count("ciphertext") == count


def user_in_latest_city(topic, **city):
    topic.type = "avro"
    topic.registry.resources[LATEST] = {"schema": json.dumps(record("City", **city))}
    return topic.registry.register("t-value", json.dumps(record("User", city="City")), -1)


def test_a_reference_to_the_latest_version(topic):
    batch = topic.batch([user_in_latest_city(topic, id="int") + b"\2"])
    topic.registry.faults = [None, (404, {"error_code": 40401})]
    with pytest.raises(errors.UnknownSchemaError, match="versions/latest"):
        batch.decoded_values()
    assert batch.decoded_values() == [{"city": {"id": 1}}]


def test_a_store_keeps_the_latest_version_for_each_schema(topic):
    """The reference has changed before the second run, and the registry has moved."""
    flags = "--store", topic.work / "store.db", "-o", "beginning"
    old = user_in_latest_city(topic, id="int") + b"\2"
    assert read(topic.write([old]), *flags)[0] == [{"city": {"id": 1}}]
    new = user_in_latest_city(topic, id="int", zip="int") + b"\2\4"
    with Registry() as moved:
        moved.resources, topic.registry = topic.registry.resources, moved
        values, _ = read(topic.write([old, new]), *flags)
    assert values == [{"city": {"id": 1}}, {"city": {"id": 1, "zip": 2}}]


def test_an_archive_keeps_the_latest_version(topic):
    topic.write([user_in_latest_city(topic, id="int") + b"\2"])
    flags = "--format", "segment", "--registry", topic.registry.url
    logs.krc("replay", "-d", topic.logs, "--to", topic.out, *flags)
    (batch,) = topic.batches(log_dirs=topic.out, schema_registry_url="")
    assert batch.decoded_values() == [{"city": {"id": 1}}]


@pytest.mark.parametrize("distance", [1, 512, 1 << 20])
@pytest.mark.parametrize("type", ["avro", "protobuf:registry"])
def test_two_schemas_alternate_in_a_batch(topic, type, distance):
    """Both schemas read the same bytes.  At the larger distances, the ids share a cache slot."""
    values = []
    for number, name in (100, "a"), (100 + distance, "b"):
        if type == "avro":
            topic.registry.add(number, json.dumps(record("R", **{name: "int"})))
        else:
            topic.registry.add(number, **proto(f"message R {{ optional int32 {name} = 1; }}"))
        data = b"\2" if type == "avro" else b"\0" + field(1, 1)
        values.append(number.to_bytes(5, "big") + data)
    assert topic.batch(values * 3, decode_value=type).decoded_values() == [{"a": 1}, {"b": 1}] * 3
    assert len(topic.registry.asked) == 2
