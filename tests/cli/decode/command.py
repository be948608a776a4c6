"""krc read and krc replay with --decode, on log folders."""
import base64
import json
import os
import sqlite3
import struct
import sys
import tempfile
import time
import zlib
from contextlib import closing
from pathlib import Path

import common
from certificates import HERE, PASSWORD, Certificates
from common import Running, krc, run, same
from decode import compare, output
from processes import wait_until
from provider import CLIENT, SECRET, Provider
from registry import GOLDEN, SILENT, Registry

BY_JAVA = (GOLDEN / "expected.jsonl").read_bytes()
LOGS = ("-d", GOLDEN / "logs", "--decode", "key=q,value=avro", "-X", "retry.backoff.ms=1")
NO_RETRY = ("-X", "default.api.timeout.ms=0")
NOBODY = "http://127.0.0.1:1"
BUSY = 503, b"<html>"


def sql(path, statement):
    with closing(sqlite3.connect(path, isolation_level=None)) as db:
        return db.execute(statement).fetchall()


def log(folder, *values, time_ms=0):
    """Writes messages of version 1 with the key "k", and returns the flags that read them."""
    os.makedirs(f"{folder}/t-0", exist_ok=True)
    with open(f"{folder}/t-0/{0:020}.log", "wb") as out:
        for offset, value in enumerate(values):
            size = -1 if value is None else len(value)
            body = struct.pack(">bbqici", 1, 0, time_ms, 1, b"k", size) + (value or b"")
            out.write(struct.pack(">qiI", offset, len(body) + 4, zlib.crc32(body)) + body)
    return "-d", f"{folder}/t-0", "-s", "value=avro"


def frame(number, data=b"\2"):
    return struct.pack(">bi", 0, number) + data


def values(*flags):
    done = run("read", "-J", *flags)
    lines = [json.loads(line) for line in done.out.splitlines()]
    done.expect(3 if any("valueError" in line for line in lines) else 0)
    return [line.get("valueError", line.get("value")) for line in lines]


def golden_records(folder, registry):
    flags = (*LOGS, "-r", registry.url + "/")
    compare("read", BY_JAVA, krc("read", "-J", *flags))
    krc("replay", *flags, "--to", f"{folder}/to", "--jobs", 2)
    compare("replay", BY_JAVA, output(f"{folder}/to"))
    krc("replay", *flags, "--to", f"sqlite:{folder}/db")
    rows = sql(f"{folder}/db", "SELECT json_object('topic', topic, 'key', json(key_json),"
                               " 'value', json(value_json)) FROM records")
    compare("table", BY_JAVA, "\n".join(row[0] for row in rows).encode())
    same("requests of three runs", 9, len(registry.asked))


def undecodable_values(folder, registry):
    registry.add(3, '"int"')
    flags = (*log(folder, frame(3), None, b"", *[frame(9)] * 4), "-r", registry.url)
    done = run("read", "-J", *flags).expect(3).expect_word("0 keys and 5 values could not be")
    same("notes", 3, done.err.count(b"t-0: cannot decode the value at offset"))
    same("requests: the unknown id also without its subject", 3, len(registry.asked))
    unframed = "the data does not begin with a zero byte and a schema id"
    same("fields", [{"value": 1, "valueSchemaId": 3}, {"value": None},
                    {"valueBase64": "", "valueError": unframed},
                    {"valueBase64": "AAAAAAkC", "valueSchemaId": 9,
                     "valueError": "the registry has no schema 9"}],
         [{k: r[k] for k in r if "value" in k} for r in done.records()["t", 0][:4]])
    same("-f", b"k 1 1;k -1 ;k 0 ;k 6 " + frame(9) + b";",
         run("read", *flags, "-s", "key=string", "-c", 4, "-f", "%k %S %s;").expect(3).out)
    run("replay", *flags, "--to", f"sqlite:{folder}/db").expect(3).expect_word("and 5 values")
    same("rows", [(frame(3), "1", None), (None, None, None), (b"", None, unframed)],
         sql(f"{folder}/db", "SELECT value, value_json, value_error FROM records LIMIT 3"))


def unusable_schemas(folder, registry):
    registry.add(3, "message M {}", schemaType="PROTOBUF")
    registry.add(4, '"Self"', 4)
    registry.add(5, '"int"', -1)
    registry.add(6, '"int"', *[1] * 1001)
    for number in range(7, 50):
        registry.add(number, '"int"', number + 1)
    whys = ["its type is PROTOBUF, not AVRO", 'unknown type "Self" at line 1', "a reference is not valid",
            "too many references", "too many references"]
    same("reasons", [f"cannot use schema {n}: {why}" for n, why in enumerate(whys, 3)],
         values(*log(folder, *map(frame, range(3, 8))), "-r", registry.url))
    run("read", *log(folder, frame(49)), "-r", registry.url).expect(1).expect_word("the reference")


def long(number):
    """Avro's encoding of a number that is not negative."""
    groups = [2 * number >> shift & 127 for shift in range(0, number.bit_length() + 1, 7)]
    return bytes([*(128 | group for group in groups[:-1]), groups[-1]])


def the_json_is_bounded(folder, registry):
    def nulls(count, padding=0):
        return frame(3, long(padding) + b"x" * padding + long(count) + b"\0")

    registry.add(3, json.dumps({"type": "record", "name": "R", "fields": [
        {"name": "a", "type": "string"}, {"name": "b", "type": {"type": "array", "items": "null"}}]}))
    sizes = (13000, 0), (14000, 0), (63000, 1000), (66000, 1000), (13500000, 300000)
    decoded = values(*log(folder, *(nulls(*size) for size in sizes)), "-r", registry.url)
    same("values that are decoded", [True, False, True, False, False],
         ["too large" not in value for value in decoded])


def all_schemas_are_bounded(folder, registry):
    for number in range(3, 103):
        registry.add(number, json.dumps({"type": "enum", "name": "E", "symbols": ["x" * 900000]}))
    done = run("read", "-f", "%S", *log(folder, *map(frame, range(3, 103))), "-r", registry.url)
    done.expect(1).expect_word("the schemas need over 67108864 bytes")


def failures_write_nothing(folder, registry):
    replay = ("replay", *LOGS, "--to", f"{folder}/to", *NO_RETRY, "-r", registry.url)
    krc(*replay, "-c", 2)
    for fault, word in ((BUSY, "status 503"), ((404, {"error_code": 404}), "status 404"),
                        ((200, b"<html>"), "status 200"), ((403, {"message": "\33"}), "\\x1b"),
                        ((200, b" " * (9 << 20)), "is over 8388608 bytes")):
        registry.faults = [fault] * 2  # the check of a stored schema may get the first
        run(*replay).expect(1).expect_word(word).expect_word("types-0: cannot decode the value")
    registry.faults = [SILENT]
    running = Running(folder, "silent", *replay)
    wait_until("a note", lambda: b"waiting for the schema registry" in running.done().err)
    running.interrupt().expect(1)
    krc(*replay)
    compare("after failures", BY_JAVA, output(f"{folder}/to"))


def passing_failures(_, registry):
    registry.faults = [BUSY, (429, {})]
    done = run("read", "-J", *LOGS, "-r", f"{NOBODY}, {registry.url}").expect(0)
    compare("retried", BY_JAVA, done.expect_word("waiting for the schema registry: cannot").out)


def a_new_schema_arrives_late(folder, registry):
    """A record is new for some seconds only, so a slow machine tries again."""
    def is_decoded():
        registry.faults = [(404, {"error_code": 40403})]
        flags = log(folder, frame(3), time_ms=int(time.time() * 1000) + 2500)
        return values(*flags, "-r", registry.url) == [1]
    registry.add(3, '"int"')
    wait_until("a second request", is_decoded)


def the_store_keeps_schemas(folder, registry):
    store = ("--store", f"{folder}/db", "-o", "beginning")
    read = ("read", "-J", *LOGS, *store)
    run(*read).expect(1).expect_word("the store does not have /schemas/ids/1")
    krc(*read, "-r", registry.url)
    for more in ((), ("-r", registry.url)):
        compare("from the store", BY_JAVA, krc(*read, *more))
    same("requests of two runs, of which the second checks the store", 6, len(registry.asked))
    flags = (*log(folder, frame(3)), *store)
    same("an unknown id, offline", values(*flags, "-r", registry.url), values(*flags))
    registry.add(3, '"int"')
    same("registered later", [1, 1], values(*flags, "-r", registry.url) + values(*flags))
    sql(f"{folder}/db", "UPDATE schemas SET answer = '{'")
    run(*read).expect(1).expect_word("is damaged")
    sql(f"{folder}/db", "ALTER TABLE schemas RENAME TO other")
    sql(f"{folder}/db", "CREATE VIEW schemas AS SELECT * FROM other")
    run(*read).expect(1).expect_word('has no table "schemas"')


def another_registry(folder, registry):
    replay = ("replay", *LOGS, "--to", f"{folder}/to", "-r")
    krc(*replay, registry.url)
    with Registry() as other:
        other.add(2, '"int"')
        run(*replay, other.url).expect(1).expect_word("another registry: /schemas/ids/2?subject=types-value differs")
        other.resources = {}
        run(*replay, other.url).expect(1).expect_word("another registry")
        other.resources = registry.resources
        krc(*replay, other.url)
        other.asked = []
        krc(*replay, other.url)
        same("requests after the move", [], other.asked)
        sql(f"{folder}/to/krc.db", "INSERT INTO schemas VALUES ('/../admin', 'elsewhere', '{}')")
        run(*replay, other.url).expect(1).expect_word("invalid path")
        same("requests that a store has made up", [], other.asked)


def another_decode(folder, _):
    schema = Path(folder, "s.avsc")
    replay = ("replay", *log(folder, frame(1)), "--to", f"{folder}/to",
              "-s", f"value=avro:{schema}")
    for text, status in (('"int"', 0), (' "int"\n', 0), ('"long"', 1), ('"lung"', 2)):
        schema.write_text(text)
        run(*replay).expect(status)
    for types in ("bytes", "json"):
        run(*replay, "-s", types).expect(1).expect_word("change --decode")
    replay = (*replay[:-3], f"{folder}/commented", *replay[-2:])
    for text, status in (('"int" // a', 0), ('"int" // a', 0), ('"long" // a', 1)):
        schema.write_text(text)
        run(*replay).expect(status)
    schema.write_text('// a\n{"type" "int"}')
    run(*replay).expect(2).expect_word("line 2, column 9")


def credentials(folder, _):
    files = Certificates(f"{folder}/tls")
    ssl = "-Xschema.registry.ssl."
    with Registry(files) as registry:
        read = ("read", *LOGS, *NO_RETRY, "-r", registry.url, f"{ssl}key.password={PASSWORD}",
                f"{ssl}keystore.location={files.path('encrypted.pem')}")
        run(*read).expect(1).expect_word("certificate")
        read += (f"{ssl}truststore.location={files.path('authority.crt')}",)
        run(*read, f"{ssl}key.password=").expect(1).expect_word(
            "set schema.registry.ssl.key.password")
        registry.authorization = "Basic " + base64.b64encode(b"me:secret").decode()
        run(*read).expect(1).expect_word("status 401, Unauthorized; check basic.auth.user.info")
        run(*read, "-Xbasic.auth.user.info=me:secret").expect(0)
        registry.authorization = "Bearer abc"
        run(*read, "-Xbearer.auth.token=file:" + files.write("token", "abc\n")).expect(0)
        with Provider(files.path("server.pem"), lambda: "abc") as provider:
            read += tuple(f"-Xschema.registry.bearer.auth.{setting}" for setting in (
                "credentials.source=OAUTHBEARER", f"issuer.endpoint.url={provider.url}",
                f"client.id={CLIENT}", "scope=kafka read"))
            run(*read, f"-Xbearer.auth.client.secret={SECRET}").expect(0)
            run(*read, "-Xbearer.auth.client.secret=wrong").expect(1).expect_word("no such client")


def wrong_flags(folder, _):
    for *flags, word in (("decoding needs a schema",), ("-s", "int", 'keys as "int"'),
                         ("-s", "value=", 'values as ""'), ("-r", "file:///", "begin with http"),
                         ("-r", "http://a:b/x@c", "with credentials"),
                         ("-r", "http://", *NO_RETRY, "http://HOST"),
                         ("-r", f"{NOBODY}?key=a", *NO_RETRY, "must not have ?"),
                         ("-r", NOBODY, "--digest", "exclude each other"),
                         ("-r", NOBODY, "-Xbearer.auth.token=a\nb", "more than one line"),
                         ("-r", NOBODY, "-Xbearer.auth.token=a", "-Xbasic.auth.user.info=b",
                          "both")):
        run("read", *LOGS, *flags).expect(2).expect_word(word)
    run("replay", *LOGS, "--to", folder, "--format", "raw").expect(2).expect_word("needs JSON")


def the_order_of_requests(folder, registry):
    """Jobs and brokers decide which id comes first; a dump of the store must not show it."""
    flags = *log(folder, frame(9), frame(1)), "-r", registry.url
    run("replay", *flags, "--to", f"{folder}/to").expect(3)
    same("order of rows", ["/schemas/ids/1?subject=t-value", "/schemas/ids/9?subject=t-value"],
         [row[0] for row in sql(f"{folder}/to/krc.db", "SELECT * FROM schemas")])


def repeated_credentials(_, registry):
    user = "-Xbasic.auth.user.info=me:secret"
    for flag, text, shown in ((user, "secret", ""), (user, "bWU6c2VjcmV0", ""),
                              ("-Xbearer.auth.token=abc", "abc", ""), (user, "me", ", not me")):
        registry.faults = [(401, {"message": f"not {text}"})]
        run("read", *LOGS, "-r", registry.url, flag).expect(1).expect_word(f"status 401{shown};")


def only_the_truststore_counts(folder, _):
    """The issuer claims to be a CA of the system. The error shows whether krc knows that CA."""
    files = Certificates(f"{folder}/tls")
    files.openssl("x509", "-in", min(Path("/etc/ssl/certs").glob("*ECC*.pem")),
                  "-signkey", "authority.key", "-out", "authority.crt")
    files.sign("server", HERE)
    with Registry(files) as registry:
        read = ("read", *LOGS, *NO_RETRY, "-r", registry.url)
        unknown = "signed certificate in certificate chain"
        same("unknown to the system", False, unknown in run(*read).expect(1).err.decode())
        read += (f"-Xschema.registry.ssl.truststore.location={files.path('stranger.crt')}",)
        run(*read).expect(1).expect_word(unknown)


def printed_records_are_committed(folder, registry):
    read = ("read", "-J", *LOGS, "--store", f"{folder}/db", "-r", registry.url)
    registry.faults = [None, SILENT, (403, {})]
    running = Running(folder, "silent", *read)
    wait_until("the second request", lambda: len(registry.faults) < 2)
    printed = running.interrupt().expect(1).out + run(*read).expect(1).out + krc(*read)
    same("records of three runs", BY_JAVA.count(b"\n"), printed.count(b"\n"))


def main():
    for test in (golden_records, undecodable_values, unusable_schemas, the_json_is_bounded,
                 all_schemas_are_bounded, failures_write_nothing,
                 passing_failures, a_new_schema_arrives_late, the_store_keeps_schemas,
                 another_registry, another_decode, credentials, wrong_flags, the_order_of_requests,
                 repeated_credentials, only_the_truststore_counts, printed_records_are_committed):
        with tempfile.TemporaryDirectory() as folder, Registry() as registry:
            test(folder, registry)
    print(f"tests/cli/decode.sh: {common.passed} passed, {common.failed} failed")
    sys.exit(common.failed > 0)


main()
