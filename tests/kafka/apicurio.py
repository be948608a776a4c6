"""A real schema registry.  `apicurio` yields the URL at which it has Confluent's API."""

from contextlib import contextmanager

from kafka import Server, free_ports
from processes import BROKERS


@contextmanager
def apicurio(folder):
    (port,) = free_ports(1)
    java = "env ENABLE_SENTRY=false java -Xmx400m -XX:+UseSerialGC -XX:TieredStopAtLevel=1".split()
    where = "-Dquarkus.http.host=127.0.0.1", f"-Dquarkus.http.port={port}"
    server = Server(folder, port, [*java, *where, "-jar", f"{BROKERS}/apicurio/runner.jar"])
    server.begin()
    try:
        server.ready()
        yield f"http://127.0.0.1:{port}/apis/ccompat/v6"
    finally:
        server.kill()
