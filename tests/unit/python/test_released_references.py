"""Continues what releases have stored with released_references.py."""

import json
import shutil

import logs
import pytest
from registry import Registry
from released_references import RELEASES, migrate, read_with_store, register_user

SAMPLES = sorted(RELEASES.glob("*-references.tar.xz"))


@pytest.fixture(params=SAMPLES, ids=lambda path: path.name[:8])
def sample(request, tmp_path):
    shutil.unpack_archive(request.param, tmp_path)
    return tmp_path


def test_its_store_keeps_the_version_that_was_the_latest(sample):
    with Registry() as registry:
        register_user(registry, zip="int")
        assert read_with_store(sample, registry) == [{"city": {"id": 1}}]


def test_its_archive_decodes_without_the_registry(sample):
    done = logs.krc("read", "-d", sample / "archive", "-J", "--decode", "value=avro")
    assert json.loads(done.stdout)["value"] == {"city": {"id": 1}}


def test_its_report_remembers_aborted_records(sample):
    shutil.rmtree(sample / "new" / "t-0")
    logs.write_log(sample / "new", [logs.Record(b"other")] * 4)  # only the report has the result
    done = migrate(sample)
    assert "1 record that the source has aborted" in done.stderr
    line = json.loads((sample / "report").read_text().splitlines()[-1])
    assert (line["toOffset"], line["aborted"], line["committed"]) == (1, 1, True)
