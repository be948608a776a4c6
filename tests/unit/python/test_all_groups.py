"""A list of groups is whole, or says that it is not."""
import logs
import pytest
from logs import TIME

import krc

OFFSETS = "__consumer_offsets"
RIGHTS = {"all": [], "only the topic": ["deny-probes"], "only the groups": [f"hide {OFFSETS} 1"]}


@pytest.fixture
def cluster(brokers):
    for line in "create t 1", f"produce t 0 0 {TIME} k v", "commit t 0 1", f"create {OFFSETS} 7":
        brokers.tell(line)
    brokers.tell("lead", OFFSETS, "2 2")
    return "-b", brokers.address, "-Xdefault.api.timeout.ms=2000"


@pytest.mark.parametrize("rights", RIGHTS)
def test_a_partition_has_no_leader(rights, brokers, cluster):
    for line in RIGHTS[rights]:
        brokers.tell(line)
    whole = logs.krc("offsets", "export", *cluster)
    brokers.tell("lead", OFFSETS, "4 -1")
    partial = logs.krc("offsets", "export", *cluster, status=3)
    assert whole.stderr == b"" and b"groups may be missing" in partial.stderr
    assert whole.stdout == partial.stdout != b""
    logs.krc("offsets", "export", *cluster, "-g", "g")


def test_without_rights_there_is_no_alarm(brokers, cluster):
    for line in "deny-probes", f"hide {OFFSETS} 1":
        brokers.tell(line)
    logs.krc("offsets", "export", *cluster)


def test_a_partition_that_moves_is_waited_for(brokers, cluster):
    brokers.tell("unload", OFFSETS, ord("g") % 7, 3)
    assert logs.krc("offsets", "export", *cluster).stdout.split() == [b"g,t,0,1"]


def test_programs_get_a_part_only_if_they_ask(brokers, cluster):
    brokers.tell("lead", OFFSETS, "0 -1")
    with krc.Admin({"bootstrap.servers": brokers.address, "default.api.timeout.ms": 2000},
                   findings=(findings := krc.Findings())) as admin:
        with pytest.raises(krc.Error, match=f"1 of 7 partitions of {OFFSETS}"):
            admin.fetch_offsets()
        assert [group.id for group in admin.list_groups(partial=True)] == ["g"]
    assert [finding.name for finding in findings] == ["error", "groups-missing"]


def test_an_import_needs_only_its_own_groups(brokers, cluster):
    brokers.tell("lead", OFFSETS, "0 -1")
    with krc.Admin({"bootstrap.servers": brokers.address, "default.api.timeout.ms": 2000}) as admin:
        plan = admin.plan_import(krc.Offsets.from_text("g,t,0,0\nh,t,0,0\n"))
        assert [change.old_offset for change in plan] == [1, 1]


def test_a_backup_saves_its_records_but_proves_no_point(brokers, cluster, tmp_path):
    brokers.tell("unload", OFFSETS, ord("g") % 7, 9999)
    done = logs.krc("backup", *cluster, "--to", tmp_path, status=None)
    assert done.returncode in (1, 3) and b"groups may be missing" in done.stderr
    assert logs.krc("read", "-d", tmp_path).stdout == b"v\n"
    assert b'"consistent":true' not in logs.krc("points", tmp_path, "-J", status=None).stdout
