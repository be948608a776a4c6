"""Frames, contexts, references and redirects, with data of other programs' serializers."""
import gzip
import json
import os
import sqlite3
import struct
import sys
import tempfile
import uuid
from contextlib import closing
from pathlib import Path

import common
from common import krc, run, same
from logs import Record, sized, write_log, zigzag
from registry import GOLDEN, Registry

DATA = json.loads((GOLDEN / "frames.json").read_text())
SCHEMA, BARE = json.dumps(DATA["schema"]), bytes.fromhex(DATA["bare"])
VALUE = {"cents": 0, "tags": [{"shop.Tag": "B"}]}


for variable in [name for name in os.environ if name.lower().endswith("_proxy")]:
    del os.environ[variable]


def log(folder, value, headers=(), topic="t"):
    record = Record(value, timestamp=0, headers=[(name.encode(), data) for name, data in headers])
    write_log(Path(folder, "logs"), [record], f"{topic}-0")
    return "-d", f"{folder}/logs", "-s", "value=avro"


def values(*flags):
    done = run("read", "-J", *flags)
    lines = [json.loads(line) for line in done.out.splitlines()]
    done.expect(3 if any("valueError" in line for line in lines) else 0)
    lines.sort(key=lambda line: line["topic"])
    return [line.get("valueError", line.get("value")) for line in lines]


def in_file(folder, text, encoding="utf-8"):
    Path(folder, "s.avsc").write_text(text, encoding)
    return "-s", f"value=avro:{folder}/s.avsc"


def record(name, **fields):
    return json.dumps({"type": "record", "name": name,
                       "fields": [{"name": n, "type": t} for n, t in fields.items()]})


def confluents_serializer(folder, registry):
    same("bytes", ["BmFiYw=="], values(*log(folder, bytes.fromhex(DATA["bytes"]["data"])),
                                       *in_file(folder, '"bytes"')))
    (name, header), = DATA["guid"]["headers"].items()
    flags = (*log(folder, bytes.fromhex(DATA["guid"]["data"]), [(name, bytes.fromhex(header))]),
             "-r", registry.url)
    guid = uuid.UUID(header[2:])
    registry.faults = [(404, {"error_code": 404})]
    same("a registry without GUIDs", [f"the registry has no schema {guid}"], values(*flags))
    registry.resources[f"/schemas/guids/{guid}"] = {"schema": SCHEMA}
    line = json.loads(krc("read", "-J", *flags))
    same("a GUID in a header", (VALUE, str(guid)), (line["value"], line["valueSchemaGuid"]))


def contexts(folder, registry):
    registry.add(3, record("R", user="long"))
    registry.resources["/schemas/ids/3?subject=t-value"] = {
        "subject": ":.eu:t-value", "schema": record("R", cents="C"),
        "references": [{"name": "C", "subject": "c", "version": 1}]}
    registry.resources["/subjects/%3A.eu%3Ac/versions/1?deleted=true"] = {
        "schema": record("C", n="long")}
    log(folder, b"\0\0\0\0\3\2", topic="u")
    flags = (*log(folder, b"\0\0\0\0\3\2"), "-r", registry.url)
    same("one id, two contexts", [{"cents": {"n": 1}}, {"user": 1}], values(*flags))
    same("without a subject", [{"user": 1}] * 2,
         values(*flags, "-Xvalue.subject.name.strategy=RecordNameStrategy"))


def mirrored_topic(folder, registry):
    registry.add(3, '"int"', subject="t-value")
    flags = ("read", "-f", "%s", *log(folder, b"\0\0\0\0\3\2", topic="eu.t"), "-r", registry.url)
    for registry.faults in ([], [(404, {"error_code": 40401})], [(404, {"error_code": 40403})]):
        same("no such subject", b"1", run(*flags).expect(0).expect_word("/contexts/.NAME").out)
    registry.resources["/contexts/.eu/schemas/ids/3"] = {"schema": record("R", n="int")}
    same("its context", b'{"n":1}', krc(*flags[:-1], f"{registry.url}/contexts/.eu"))


def schemas_stored_without_subjects(folder, registry):
    registry.add(3, '"int"')
    flags = ("replay", *log(folder, b"\0\0\0\0\3\2"), "--to", f"sqlite:{folder}/db")
    krc(*flags, "-r", registry.url)
    with closing(sqlite3.connect(f"{folder}/db", isolation_level=None)) as db:
        db.execute("UPDATE schemas SET path = '/schemas/ids/3'")
        registry.resources["/schemas/ids/3?subject=v-value"] = {"schema": record("R", n="int")}
        for topic, more in (("u", ()), ("v", ("-r", registry.url))):
            log(folder, b"\0\0\0\0\3\2", topic=topic)
            krc(*flags, *more)
        same("they count only without a registry", [("1",), ("1",), ('{"n":1}',)],
             db.execute("SELECT value_json FROM records ORDER BY topic").fetchall())


def two_versions(folder, registry):
    for number, symbols in ((3, ["EUR", "USD"]), (4, ["CHF", "EUR", "USD"])):
        registry.add(number, json.dumps({"type": "enum", "name": "C", "symbols": symbols}))
    registry.add(5, record("Fee", c="C"), 4)
    registry.add(6, record("Order", c="C"), 3, 5)
    for number in (5, 6):
        registry.resources[f"/schemas/ids/{number}"]["references"][0]["name"] = "C"
    done = run("read", "-J", *log(folder, b"\0\0\0\0\6\0"), "-r", registry.url)
    same("the first", {"c": "EUR"}, json.loads(done.expect_word("two versions").out)["value"])


def other_frames(folder, _):
    for data in (DATA["single"], *DATA["glue"]):
        same(data, [VALUE], values(*log(folder, bytes.fromhex(data)), *in_file(folder, SCHEMA)))
    run("read", *log(folder, bytes.fromhex(DATA["single"])),
        *in_file(folder, SCHEMA.replace("cents", "user"))).expect_word("another schema")


def apicurio(folder, registry):
    for kind in ("global", "content"):
        registry.resources[f"/apis/registry/v2/ids/{kind}Ids/7"] = SCHEMA.encode()
        registry.resources[f"/apis/registry/v2/ids/{kind}Ids/7/references"] = []
    seven, url = struct.pack(">q", 7), ("-r", f"{registry.url}/apis/registry/v2")
    for frame, *written in (("global-8", b"\0" + seven + BARE), ("content-4", seven[3:] + BARE),
                            ("content-4", BARE, [("apicurio.value.globalId", seven)])):
        flags = log(folder, *written)
        same(frame, [VALUE], values(*flags, *url, f"-Xdecode.frame=apicurio-{frame}"))
    run("read", *flags, *url).expect(2).expect_word("set decode.frame")
    run("read", *flags, *in_file(folder, SCHEMA)).expect(3).expect_word("set decode.frame")


def apicurios_references(folder, registry):
    flags = (*log(folder, b"\0\0\0\0\7\2"), "-Xdecode.frame=apicurio-content-4")
    for api, content in (("/apis/registry/v2", ""), ("/apis/registry/v3", "/content")):
        a, b = "/groups/my%20shop/artifacts/a/versions/1", "/groups/default/artifacts/b/versions/2"
        registry.resources = {api + path: answer for path, answer in {
            "/ids/contentIds/7": record("R", a="A").encode(),
            "/ids/contentIds/7/references": [
                {"name": "A", "groupId": "my shop", "artifactId": "a", "version": "1"}],
            a + content: record("A", b="B").encode(),
            a + "/references": [{"name": "B", "groupId": None, "artifactId": "b", "version": "2"}],
            b + content: record("B", n="int").encode(), b + "/references": []}.items()}
        same(api, [{"a": {"b": {"n": 1}}}], values(*flags, "-r", registry.url + api))
    for url in (registry.url, registry.url.replace("127.0.0.1", "localhost")):
        run("replay", *flags, "-r", url + api, "--to", f"{folder}/to").expect(0)
    registry.faults = [(404, {"status": 404, "name": "ContentNotFoundException"})]
    same("an unknown id", ["the registry has no schema 7"], values(*flags, "-r", url + api))


def each_connect_type(folder, _):
    connect, debezium = "org.apache.kafka.connect.data.", "io.debezium.time."
    cases = (
        (connect + "Date", "int", 19782, "2024-02-29"),
        (connect + "Time", "int", 45296789, "12:34:56.789"),
        (connect + "Timestamp", "long", 1709210096789, "2024-02-29T12:34:56.789Z"),
        (debezium + "Date", "int", -1, "1969-12-31"),
        (debezium + "Time", "int", 45296789, "12:34:56.789"),
        (debezium + "MicroTime", "long", 45296789012, "12:34:56.789012"),
        (debezium + "MicroTime", "long", -3600000000, -3600000000),  # MySQL's TIME '-01:00'
        (debezium + "NanoTime", "long", 45296789012345, "12:34:56.789012345"),
        (debezium + "Timestamp", "long", 1709210096789, "2024-02-29T12:34:56.789"),
        (debezium + "Timestamp", "int", 1, 1),
        (debezium + "MicroTimestamp", "long", -1, "1969-12-31T23:59:59.999999"),
        (debezium + "NanoTimestamp", "long", 1709210096789012345, "2024-02-29T12:34:56.789012345"),
        (debezium + "Year", "int", 2024, 2024))
    fields = [({"type": kind, "connect.name": name}, zigzag(n), want)
              for name, kind, n, want in cases]
    decimal = {"type": "bytes", "connect.name": connect + "Decimal"}
    for scale, want in (("2", "-1.23"), ("-2", "-12300"), ("two", "hQ==")):
        fields.append(({**decimal, "connect.parameters": {"scale": scale}}, sized(b"\x85"), want))
    fields.append(({**decimal, "type": "fixed", "name": "F", "size": 1,
                    "connect.parameters": {"scale": "3"}}, b"\5", "0.005"))
    kinds, data, wanted = zip(*fields, strict=True)
    schema = record("R", **{f"f{i}": kind for i, kind in enumerate(kinds)})
    got, = values(*log(folder, b"\0\0\0\0\1" + b"".join(data)), *in_file(folder, schema),
                  "-Xdecode.connect.types=true")
    same("all types", wanted, tuple(got.values()))


def connect_types(folder, _):
    schema = record("R", at={"type": "long", "connect.name": "io.debezium.time.MicroTimestamp"},
                    n=json.loads(record("io.debezium.data.VariableScaleDecimal", scale="int",
                                        value="bytes")))
    flags = (*log(folder, b"\0\0\0\0\1\2\4\2\x7b"), *in_file(folder, schema))
    on = "-Xdecode.connect.types=true"
    same("off", [{"at": 1, "n": {"scale": 2, "value": "ew=="}}], values(*flags))
    same("on", [{"at": "1970-01-01T00:00:00.000001", "n": "1.23"}], values(*flags, on))
    krc("replay", *flags, "--to", f"{folder}/to")
    run("replay", *flags, "--to", f"{folder}/to", on).expect(1).expect_word("decode.connect.types")


def schemas_as_java_takes_them(folder, _):
    flags = log(folder, b"\0\0\0\0\1\0\2")
    text = f'[{record("A", b="B")},\n{{"type":"int","type":"record","name":"B","x":NaN,' \
           '"fields":[{"name":"n","type":"int"}]}]'
    same("a later definition", [{"A": {"b": {"n": 1}}}], values(*flags, *in_file(folder, text)))
    for encoding in ("utf-8-sig", "utf-16"):
        same(encoding, [{"A": {"b": {"n": 1}}}], values(*flags, *in_file(folder, text, encoding)))
    run("read", *flags, *in_file(folder, '[\n"lung"]')).expect(2).expect_word('"lung" at line 2')
    described = text.replace('"x":NaN', '"doc":"Größe"')
    same("a description", [{"A": {"b": {"n": 1}}}],
         values(*flags, *in_file(folder, described, "cp1252")))
    symbols = '{"type":"enum","name":"E",\n"symbols":["Größe"]}'
    run("read", *flags, *in_file(folder, symbols, "cp1252")).expect(2).expect_word(
        "line 2 is not UTF-8")


def requests(folder, registry):
    flags = (*log(folder, b"\0\0\0\0\3\2"), "-r", registry.url.replace("http://", "HTTP://a:%62@"))
    registry.add(3, '"int"')
    registry.authorization = "Basic YTpi"
    registry.faults = [(307, b"", ("Location", "/schemas/ids/3"))]
    same("a redirect keeps the URL's credentials", [1], values(*flags))
    body = gzip.compress(json.dumps({"schema": '"int"'}).encode())
    registry.faults = [(200, body, ("Content-Encoding", "gzip"))]
    same("gzip", [1], values(*flags))
    with Registry() as other:
        other.add(3, '"int"')
        registry.faults = [(302, b"", ("Location", f"{other.url}/schemas/ids/3"))]
        same("another port gets none", [1], values(*flags))
        other.authorization = registry.authorization
        other.resources[f"{registry.url}/schemas/ids/3"] = {"schema": '"boolean"'}
        run("read", *log(folder, b"\0\0\0\0\3\1"), "-r", registry.url, "-Xproxy.host=127.0.0.1",
            f"-Xproxy.port={other.server_port}", "-Xschema.registry.basic.auth.user.info=a:b",
            "-Xhttp.read.timeout.ms=60000").expect(0)
        same("through a proxy", f"{registry.url}/schemas/ids/3?subject=t-value", other.asked[-1])


def settings_of_other_clients(folder, registry):
    registry.add(3, '"int"')
    registry.authorization = "Basic YTpi"
    flags = ("read", "-f", "%s", *log(folder, b"\0\0\0\0\3\2"), "-r", registry.url,
             "-Xbasic.auth.credentials.source=SASL_INHERIT")
    run(*flags).expect(2).expect_word("SASL has no user")
    file = Path(folder, "client.properties")
    names = ("schema.registry.timeout", "timeout", "cache.capacity", "cache.latest.ttl.sec")
    for login in ("sasl.username=a\nsasl.password=b\n",
                  "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule"
                  ' required username="a" password="b";\n'):
        file.write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n" + login
                        + "".join(f"{name}=10\n" for name in names))
        done = run(*flags, "-F", file).expect(0)
        same("SASL_INHERIT", b"1", done.out)
    for name in names:
        done.expect_word(name)


for test in (confluents_serializer, contexts, mirrored_topic, schemas_stored_without_subjects,
             two_versions, other_frames, apicurio, apicurios_references, each_connect_type,
             connect_types, schemas_as_java_takes_them, requests, settings_of_other_clients):
    with tempfile.TemporaryDirectory() as scratch, Registry() as mock:
        test(scratch, mock)
print(f"tests/cli/decode_frames.sh: {common.passed} passed, {common.failed} failed")
sys.exit(common.failed > 0)
