"""Topics in a log directory, whose schemas are in a mock registry."""

import contextlib
import os
import sqlite3
import subprocess

import krc
import pytest
from logs import BUILD
from topics import Registry, Topic

# Under ASan, programs in C bring their own runtime, and are checked for leaks.
os.environ.pop("LD_PRELOAD", None)
os.environ["ASAN_OPTIONS"] = os.environ.get("ASAN_OPTIONS", "") + ":detect_leaks=1"


class DecodedTopic(Topic):
    """Keyword arguments are properties, with _ in place of the dots."""

    def properties(self, **more):
        usual = {"log_dirs": self.logs, "decode_value": self.type}
        usual |= {"schema_registry_url": self.registry.url, "default_api_timeout_ms": 0}
        return {name.replace("_", "."): value for name, value in (usual | more).items()}

    def batches(self, *topics, **properties):
        """Their consumer is closed."""
        with krc.Consumer(self.properties(**properties)) as consumer:
            consumer.subscribe(topics or "t", start=krc.EARLIEST)
            return list(consumer)

    def batch(self, values, **properties):
        (batch,) = self.write(values, per_batch=len(values)).batches(**properties)
        return batch

    def example(self, **properties):
        settings = self.properties(group_id="g", **properties).items()
        program = BUILD / "examples/json_database"
        return [program, "t", self.work / "out.db", *(f"{n}={v}" for n, v in settings)]

    def in_c(self, status=0, **properties):
        """Runs the example, and returns the JSON, the error and the bytes of each row."""
        done = subprocess.run(self.example(**properties), capture_output=True, text=True)
        self.said = done.stderr
        assert done.returncode == status and "Sanitizer" not in self.said, self.said[-3000:]
        with contextlib.closing(sqlite3.connect(self.work / "out.db")) as db:
            return db.execute("SELECT json, error, bytes FROM records ORDER BY offset").fetchall()


@pytest.fixture
def topic(tmp_path):
    with Registry() as registry:
        yield DecodedTopic(tmp_path, registry)
