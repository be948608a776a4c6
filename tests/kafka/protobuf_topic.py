"""Protobuf that Confluent's serializer has registered and written."""
import base64
import json
import subprocess
import uuid

from common import check, differ, krc
from kafka import Helper
from registry import GOLDEN, Handler, Registry


class Registering(Handler):
    """As a registry does, it takes a descriptor, and serves the text."""

    def do_POST(self):
        schema = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        descriptor = base64.b64decode(schema["schema"])
        path = GOLDEN / "proto" / descriptor[2:2 + descriptor[1]].decode()
        number = 10 + sorted(path.parent.iterdir()).index(path)
        subject, guid = self.path.split("?")[0].split("/")[2], str(uuid.UUID(int=number))
        schema |= {"id": number, "version": 1, "guid": guid}
        self.server.resources[self.path] = schema
        for resource in (f"/schemas/ids/{number}", f"/schemas/guids/{guid}",
                         f"/subjects/{subject}/versions/1?deleted=true"):
            self.server.resources[resource] = schema | {"schema": path.read_text()}
        self.do_GET()


def check_protobuf(broker, folder, seed):
    def values(*flags):
        lines = krc("read", "-b", broker.bootstrap, "-t", "protobuf", "-o", "beginning", "-e", "-J",
                    "--decode", "value=protobuf:registry", "--store", f"{folder}/schemas.db",
                    *flags)
        return [row.get("value", row) for row in map(json.loads, lines.splitlines())]
    with Helper(broker.bootstrap, folder) as helper, Registry() as registry:
        helper("create", "protobuf", 1)
        registry.RequestHandlerClass = Registering
        by_google = [*map(json.loads, subprocess.check_output([
            "build/judges/bin/python", "-B", "tests/formats/produce_protobuf.py", broker.bootstrap,
            "protobuf", registry.url, str(seed)]).splitlines())]
        check("Protobuf by the registry", differ(by_google, values("-r", registry.url)))
    check("Protobuf by the schemas in the store", differ(by_google, values()))
