"""Backups of a mock of Redpanda."""

A0 = ("a", 0)


def fence(s):
    s.source.tell("fence", *A0)
    s.cluster.log(A0).end += 1


def test_open_transactions_prevent_no_point(s):
    s.source.tell("redpanda")
    for producer in 7, 8:
        fence(s)
        s.cluster.produce(A0, producer=producer)
        s.cluster.produce(A0)
    s.back_up()
    s.check_restore()
    for producer in 8, 7:
        s.cluster.end_transaction(producer)
        s.back_up()
        s.check_restore()


def test_unset_rights_mean_that_groups_may_be_hidden(s):
    s.source.tell("redpanda")
    s.source.tell("deny-cluster")
    assert "grant Describe on the cluster" in s.back_up(status=3).stderr
