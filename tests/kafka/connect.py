"""A standalone worker of Kafka Connect, with its file connectors: `make build/brokers/connect/libs`
installs them."""

import json
from http.client import HTTPConnection
from pathlib import Path

from kafka import Server, free_ports
from processes import BROKERS, PATIENCE, wait_until

FILE_SINK = "org.apache.kafka.connect.file.FileStreamSinkConnector"
STRINGS = "org.apache.kafka.connect.storage.StringConverter"
QUICK = ("-Xmx400m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")


class Connect(Server):
    def __init__(self, folder, bootstrap, jvm=QUICK, more="", libs="connect"):
        (port,) = free_ports(1)
        properties = Path(folder, "worker.properties")
        properties.parent.mkdir(parents=True, exist_ok=True)
        properties.write_text(
            f"bootstrap.servers={bootstrap}\nlisteners=http://127.0.0.1:{port}\n"
            f"key.converter={STRINGS}\nvalue.converter={STRINGS}\n"
            f"offset.storage.file.filename={folder}/offsets\nplugin.discovery=service_load\n{more}"
        )
        command = ["java", *jvm, "-Dorg.slf4j.simpleLogger.defaultLogLevel=error"]
        command += ["-cp", f"{BROKERS}/{libs}/libs/*"]
        command += ["org.apache.kafka.connect.cli.ConnectStandalone", properties]
        super().__init__(folder, port, command)

    def request(self, method, path, body=None):
        """The status and the text of a response of its REST interface."""
        connection = HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE)
        try:
            connection.request(
                method, path, body and json.dumps(body), {"Content-Type": "application/json"}
            )
            response = connection.getresponse()
            return response.status, response.read().decode()
        finally:
            connection.close()

    def call(self, method, path, body=None):
        status, text = self.request(method, path, body)
        if status >= 300:
            raise SystemExit(f"Connect: {method} {path}: status {status}: {text}")
        return json.loads(text) if text else None

    def add_file_sink(self, name, topic, file):
        config = {"connector.class": FILE_SINK, "topics": topic, "file": str(file)}
        self.call("PUT", f"/connectors/{name}/config", config)

    def __enter__(self):
        self.begin()
        self.ready()
        wait_until("Connect", lambda: self.request("GET", "/health")[0] == 200)
        return self

    def __exit__(self, *_):
        self.kill()
