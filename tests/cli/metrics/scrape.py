"""Scrapes a krc whose output nobody reads, beside clients that misbehave."""
import json
import os
import select
import socket
import struct
import subprocess
import tempfile
import time
import unittest
from http.client import HTTPConnection
from urllib.parse import urlsplit

from prometheus_client import parser
from prometheus_client.openmetrics import parser as strict_parser

READ = [os.environ["KRC"], "read", "-d", os.environ["LOGS"], "-J", "--log-format", "json"]
GET = b"GET /metrics HTTP/1.1\r\n\r\n"
OPEN_METRICS = "application/openmetrics-text; version=1.0.0"
PATIENCE = 120  # seconds


class Blocked(unittest.TestCase):
    def start(self, *flags):
        self.krc = self.enterContext(subprocess.Popen(
            [*READ, "--metrics-listen", "127.0.0.1:0", *flags],
            stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        self.addCleanup(self.krc.kill)
        self.port = urlsplit(json.loads(self.krc.stderr.readline())["message"].split()[-1]).port

    def finish(self):
        """Reading must go on unharmed. Returns the messages."""
        out, err = self.krc.communicate(timeout=PATIENCE)
        self.assertEqual(self.krc.returncode, 3, err)  # txns-open has a stuck transaction
        self.assertTrue(out == subprocess.run(READ, capture_output=True).stdout)
        return [json.loads(line)["message"] for line in err.splitlines()]

    def connect(self, request):
        client = self.enterContext(socket.create_connection(("127.0.0.1", self.port), PATIENCE))
        client.sendall(request)
        return client

    def scrape(self, kind=OPEN_METRICS, by=strict_parser):
        connection = HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE)
        connection.request("GET", "/metrics", headers={"Accept": kind})
        with connection.getresponse() as response:
            self.assertEqual(response.headers["Content-Type"], f"{kind}; charset=utf-8")
            families = by.text_string_to_metric_families(response.read().decode())
        return {sample.name: sample.value for family in families for sample in family.samples}

    def wait_until_blocked(self):
        self.krc.stdout.peek(1)
        end = time.monotonic() + PATIENCE
        while self.scrape()["krc_poll_age_seconds"] < 0.5:
            self.assertLess(time.monotonic(), end)
            time.sleep(0.1)

    def test_both_formats_show_that_it_is_blocked(self):
        self.start()
        self.wait_until_blocked()
        self.assertIn("krc_partition_lag_offsets", self.scrape())
        self.assertIn("krc_partition_lag_offsets", self.scrape("text/plain; version=0.0.4", parser))

    def test_requests(self):
        self.start()
        for request, status in ((b"GET /metrics?a HTTP/1.0\n\n", b"200"), (b"x" * 8192, b"400"),
                                (b"GET /metricsx HTTP/1.1\r\n\r\n", b"404"), (b"\0\n\n", b"400"),
                                (b"POST /metrics HTTP/1.1\r\n\r\n", b"405")):
            self.assertEqual(self.connect(request).recv(12, socket.MSG_WAITALL)[9:], status)
        slow = self.connect(b"")
        for byte in b"HEAD" + GET[3:]:
            slow.sendall(bytes([byte]))
        self.assertRegex(slow.recv(999, socket.MSG_WAITALL), rb"(?s)^HTTP/1.1 200 .*\r\n\r\n$")
        self.finish()

    def test_hostile_clients(self):
        self.start()
        first = self.connect(b"")
        for request in (b"", GET[:-1], GET) * 10:
            self.connect(request)
            with self.connect(request) as rude:  # ends with a reset
                rude.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.assertEqual(self.scrape()["krc_errors_total"], 0)
        self.assertEqual(first.recv(1), b"")
        self.finish()

    def test_the_ninth_client_replaces_the_first(self):
        self.start()
        clients = [self.connect(b"") for _ in range(9)]
        self.assertEqual(clients[0].recv(1), b"")
        clients[1].sendall(GET)
        self.assertEqual(clients[1].recv(12, socket.MSG_WAITALL), b"HTTP/1.1 200")
        self.finish()

    def test_a_port_in_use(self):
        self.start()
        other = subprocess.run([*READ, "--metrics-listen", f"127.0.0.1:{self.port}"],
                               capture_output=True)
        self.assertEqual((other.returncode, other.stdout), (1, b""))
        self.assertIn(b"in use", other.stderr)

    def test_a_file_that_cannot_be_written_any_more(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        os.mkdir(f"{folder}/here")
        self.start("--metrics-file", f"{folder}/here/m.prom")
        select.select([self.krc.stdout], [], [])
        os.rename(f"{folder}/here", f"{folder}/gone")
        self.assertEqual(sum("cannot write metrics" in line for line in self.finish()), 1)


unittest.main()
