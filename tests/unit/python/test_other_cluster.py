"""A broker of another cluster gets no request but the one that identifies it, and the run fails."""

import functools

import krc
import logs
import pytest

command = functools.partial(logs.krc, text=True, timeout=60)
REFUSAL = 'leads to cluster "elsewhere"'


@pytest.fixture
def tunnel(brokers):
    """Broker 1 is the bootstrap server.  Broker 2 leads the topic, and coordinates the group."""
    brokers.tell("create t 1")
    brokers.tell("produce t 0 0 0 k v k v")
    brokers.tell("commit t 0 1")
    brokers.tell("lead t 0 2")
    brokers.tell("coordinate 2")
    return brokers


@pytest.mark.parametrize(
    "job",
    [
        "read -e -t t",
        "read -t t",
        "read -t t -g g --join",
        "replay -t t --to {out}",
        "replay -t t --to {out} --follow -g g --join",
        "backup -t t --to {out}",
        "topics -t t",
        "txns",
        "offsets list -g g",
        "offsets lag -g g",
        "offsets groups",
        "offsets reset -g g -t t --to-earliest",
        "offsets reset -g g -t t --to-earliest --execute",
        "offsets delete -g g --execute",
    ],
)
def test_each_command_fails_once(tunnel, tmp_path, job):
    tunnel.tell("estrange 2")
    done = command(*job.format(out=tmp_path / "out").split(), "-b", tunnel.address, status=1)
    assert done.stderr.count(REFUSAL) == 1, done.stderr
    assert tunnel.tell("estrange 2") == "0"


@pytest.mark.parametrize("flags", [(), ("--execute",)])
def test_a_restore_fails_before_it_creates_a_topic(tunnel, tmp_path, flags):
    command("backup", "-b", tunnel.address, "-t", "t", "--to", tmp_path / "backup")
    tunnel.tell("delete t")
    tunnel.tell("estrange 2")
    done = command("restore", "-d", tmp_path / "backup", "-b", tunnel.address, *flags, status=1)
    assert REFUSAL in done.stderr
    assert (tunnel.tell("estrange 2"), tunnel.tell("dump")) == ("0", "")


def test_a_consumer_has_ended(tunnel):
    tunnel.tell("estrange 2")
    with krc.Consumer({"bootstrap.servers": tunnel.address}) as consumer:
        consumer.subscribe("t")
        with pytest.raises(krc.errors.MismatchError, match=REFUSAL):
            consumer.poll()
        assert consumer.ended


def test_a_sound_broker_is_identified_once(tunnel):
    trace = command("read", "-e", "-t", "t", "-b", tunnel.address, "--trace", "all").stderr
    sent = [line for line in trace.splitlines() if "Metadata" in line and "[broker 2" in line]
    assert len(sent) == 2, trace  # the request and its response


def test_brokers_without_a_cluster_id_are_accepted(tunnel):
    tunnel.tell("identify", "")
    assert command("read", "-e", "-t", "t", "-b", tunnel.address).stdout == "v\nv\n"
