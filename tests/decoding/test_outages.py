"""A registry that fails, and settings that are wrong, never look like a bad record."""

import json
import os
import signal
import ssl
import subprocess
import sys
import threading
import weakref
from concurrent.futures import ThreadPoolExecutor

import krc.confluent
import pytest
from krc import errors
from krc._decoding import open_decoder
from logs import sized
from processes import wait_until
from registry import SILENT, Registry
from topics import record

DOWN = 503, {"message": "starting"}
UNKNOWN = 404, {"error_code": 40403}
PATIENT = {"default_api_timeout_ms": 600_000, "request_timeout_ms": 600_000}


def failure_of(call):
    with pytest.raises(krc.Error) as caught:
        call()
    assert not isinstance(caught.value, (ValueError, KeyError))
    return caught.value


def wait_for_request(registry):
    wait_until("a request to the registry", lambda: not registry.faults)


@pytest.mark.parametrize(
    "fault, kind",
    [
        (DOWN, errors.RegistryDownError),
        ((429, {}), errors.RegistryDownError),
        ((401, {}), errors.RefusedError),
        ((403, {}), errors.RefusedError),
        ((404, b"no route"), errors.RefusedError),
        ((200, b"<html>Log in</html>"), errors.RefusedError),
        ((200, b'{"schema": "\\"in'), errors.RefusedError),
        (UNKNOWN, errors.UnknownSchemaError),
    ],
)
def test_a_later_call_tries_again(topic, fault, kind):
    batch = topic.batch([topic.avro("int")(1), topic.avro("long")(2)])
    assert batch[0].decoded_value() == 1
    topic.registry.faults = [fault] * 100
    for call in batch.decoded_values, batch[1].decoded_value:
        error = failure_of(call)
        assert (type(error), error.topic, error.partition, error.offset) == (kind, "t", 0, 1)
    assert batch[0].decoded_value() == 1
    topic.registry.faults = []
    assert batch.decoded_values() == [1, 2]


@pytest.mark.parametrize("fault", [DOWN, UNKNOWN])
def test_a_reference_that_fails(topic, fault):
    topic.registry.add(70, json.dumps(record("City", name="string")))
    frame = topic.registry.register("t-value", json.dumps(record("User", city="City")), 70)
    batch = topic.batch([frame + sized(b"Oslo")], decode_value="avro")
    for _ in range(2):
        topic.registry.faults = [None, fault]
        failure_of(batch.decoded_values)
    assert batch.decoded_values() == [{"city": {"name": "Oslo"}}]


def test_a_later_call_asks_the_next_server(topic):
    with Registry() as first:
        first.faults, urls = [DOWN] * 2, f"{first.url},{topic.registry.url}"
        batch = topic.batch([topic.avro("int")(1)], schema_registry_url=urls)
        failure_of(batch.decoded_values)
        assert batch.decoded_values() == [1]


def test_a_short_outage_is_only_a_warning(topic, caplog):
    topic.registry.faults = [DOWN] * 2
    assert topic.batch([topic.avro("int")(1)], **PATIENT).decoded_values() == [1]
    assert "waiting for the schema registry" in caplog.text


@pytest.mark.parametrize(
    "properties, advice",
    [
        ({"decode_value": "bytes"}, '"decode.value"'),
        ({"decode_value": "arvo"}, "use avro"),
        ({"decode_value": "avro:missing.avsc"}, "missing.avsc"),
        ({"decode_value": "avro:README.md"}, "README.md"),
        ({"schema_registry_url": ""}, "schema.registry.url"),
        ({"value_subject_name_strategy": "Mine"}, "TopicNameStrategy"),
    ],
)
def test_wrong_settings(topic, properties, advice):
    batch = topic.batch([topic.avro("int")(1)], **properties)
    assert advice in str(failure_of(batch.decoded_values))


@pytest.mark.parametrize("name", ["url", "registry.url"])
def test_the_url_of_a_registrys_own_client(name):
    with pytest.raises(errors.InvalidError, match="the nearest is schema.registry.url"):
        krc.Consumer({name: "http://127.0.0.1:1"})


def test_krc_confluent_refuses_to_decode(topic):
    properties = topic.write([b"1"]).properties(group_id="g", decode_key="bytes")
    with pytest.raises(Exception, match=r"does not support decode\.value"):
        krc.confluent.Consumer(properties)


def test_the_advice_for_a_refused_certificate(topic):
    pem, key = topic.work / "registry.pem", topic.work / "registry.key"
    req = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=r -addext subjectAltName=IP:127.0.0.1"
    subprocess.run([*req.split(), "-out", pem, "-keyout", key], check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pem, key)
    with Registry(context=context) as topic.registry:
        values = [topic.avro("int")(1)]
        error = failure_of(topic.batch(values, ssl_ca_location=pem).decoded_values)
        assert "schema.registry.ssl.ca.location" in str(error)
        assert topic.batch(values, schema_registry_ssl_ca_location=pem).decoded_values() == [1]


def test_a_record_of_another_format_is_bad(topic):
    batch = topic.batch([topic.json({})(1)], decode_value="avro")
    with pytest.raises(errors.DecodeError, match="its type is JSON, not AVRO"):
        batch.decoded_values()


def test_a_member_returns_to_its_poll(topic):
    topic.registry.faults = [SILENT]
    batch = topic.batch([topic.avro("int")(1)], group_id="g", max_poll_interval_ms=600, **PATIENT)
    error = failure_of(batch.decoded_values)
    assert isinstance(error, errors.RegistryDownError) and "group" in str(error)


def test_other_threads_go_on_and_ctrl_c_works(topic):
    topic.write([topic.avro("int")(1), topic.avro("long")(2)])
    known, new = topic.batches(**PATIENT)
    assert known.decoded_values() == [1]
    topic.registry.faults = [SILENT]

    def decode_and_interrupt():
        wait_for_request(topic.registry)
        values = known.decoded_values()
        os.kill(os.getpid(), signal.SIGINT)
        return values

    signal.signal(signal.SIGINT, signal.default_int_handler)  # a background job ignores it
    with ThreadPoolExecutor() as pool, pytest.raises(KeyboardInterrupt):
        other = pool.submit(decode_and_interrupt)
        new.decoded_values()
    assert (other.result(), new.decoded_values()) == ([1], [2])


def test_freeing_a_decoder_runs_no_python_that_could_drop_ctrl_c(topic):
    batch, events = topic.batch([topic.avro("int")(1)]), []
    decoder = open_decoder(batch._builder.config, "value", "avro")
    interrupt = weakref.ref(decoder.interrupt)
    sys.setprofile(lambda _frame, event, _argument: events.append(event))
    del decoder
    sys.setprofile(None)
    assert interrupt() is None and "call" not in events


def test_threads_that_wait_share_one_outage(topic):
    batch = topic.batch([None, topic.avro("int")(1)], default_api_timeout_ms=500)
    topic.registry.faults, together = [DOWN] * 1000, threading.Barrier(4)

    def decode(_):
        together.wait()
        return type(failure_of(batch.decoded_values))

    with ThreadPoolExecutor(4) as pool:
        assert set(pool.map(decode, range(4))) == {errors.RegistryDownError}
    topic.registry.faults = []
    assert batch.decoded_values() == [None, 1]


def test_the_example_outlives_an_outage(topic):
    topic.write([topic.avro("int")(1), b"bad", None, topic.avro("long")(2)], per_batch=4)
    topic.registry.faults = [None, DOWN, DOWN]
    first, (_, why, data), *rest = topic.in_c()
    assert [first, *rest] == [("1", None, None), (None, None, None), ("2", None, None)]
    assert data == b"bad" and why.startswith("t-0: cannot decode the value at offset 1: ")


@pytest.mark.parametrize("fault, code", [(UNKNOWN, "NOT_FOUND"), ((401, {}), "REFUSED")])
def test_the_example_sets_no_sound_record_aside(topic, fault, code):
    topic.write([topic.avro("int")(1)]).registry.faults = [fault] * 2
    assert topic.in_c(status=1) == [] and f"KRC_E_{code}: t-0: " in topic.said


def test_the_example_stops_while_it_waits(topic):
    topic.write([topic.avro("int")(1)]).registry.faults = [SILENT]
    store = {"offset_store_file": topic.work / "offsets.db"}
    with subprocess.Popen(topic.example(**PATIENT, **store)) as process:
        wait_for_request(topic.registry)
        process.terminate()
    assert process.returncode == 0 and topic.in_c(**store) == [("1", None, None)]
