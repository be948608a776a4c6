"""The table that decides where a service continues, and the losses that events stand for."""

from types import SimpleNamespace

import pytest

from krc import Checkpoint, EventType
from krc.sql._losses import losses_of
from krc.sql._marks import Identity, is_marked, move_of
from krc.sql._rules import Facts, decide

HERE = Identity("new", "here")
NO_TOPIC_ID = "AAAAAAAAAAAAAAAAAAAAAA"


def row(offset=5, topic_id="new", cluster="here"):
    return Checkpoint(offset, f"krc1 offset={offset} topic={topic_id} cluster={cluster} ")


def at(offset, metadata=""):
    return SimpleNamespace(offset=offset, metadata=metadata)


def marked(offset):
    return at(offset, "krc.sql")


def moved(name="t", source="old@5", target="new@3", exact=1):
    return at(3, f"krc.sql moved topic={name} from={source} to={target} exact={exact}")


def case(verdict, rows, *offsets, topic="t", here=HERE, present=(), marks=False):
    """`rows` are those of "t", or a dict of them by topic."""
    topics = rows if isinstance(rows, dict) else {"t": rows}
    topics = {name: dict(enumerate(own)) for name, own in topics.items()}
    return verdict, (topic, here, dict(enumerate(offsets)), topics, present, marks)


FOREIGN, DELETED, REBUILT = row(5, "old", "there"), row(5, "old"), row(5, "old", "")
CASES = [
    case("TAKE_OVER", [FOREIGN], moved()),
    case("TAKE_OVER", [DELETED, row(0, "old")], moved()),
    case("TAKE_OVER", [FOREIGN], moved(), topic="copy"),
    case("TAKE_OVER", [FOREIGN], moved(), moved(name="other"), topic="copy"),
    case("TAKE_OVER", [row(0, "old")], moved()),
    case("MOVED_INEXACTLY", [row(0, "old")], moved(source="old@0", exact=0)),
    case("MOVED_INEXACTLY", [DELETED, row(1, "old")], moved()),
    case("MOVED_INEXACTLY", [DELETED, row()], moved(), moved()),
    case("MOVED_INEXACTLY", [FOREIGN], moved(exact=0)),
    case("MOVED_INEXACTLY", [FOREIGN], moved(name="other")),
    *(case("MOVED_INEXACTLY", [FOREIGN], moved(source=it)) for it in ("old@4", "third@5")),
    *(case("MOVED_INEXACTLY", [FOREIGN], moved(target=it)) for it in ("new@2", "third@3")),
    case("UNKNOWN_CLUSTER", [REBUILT]),
    case("UNKNOWN_CLUSTER", [DELETED, REBUILT]),
    *(case("NOT_MOVED", [FOREIGN], topic=name) for name in ("a.t", "a-t", "a_t")),
    case("NOT_MOVED", [FOREIGN], marked(3), topic="a.t"),
    case("NOT_MOVED", {"a.t": [FOREIGN]}, marked(3)),
    case("NOT_MOVED", [Checkpoint(0), FOREIGN], topic="a.t"),
    case("NOT_MOVED", [FOREIGN], at(3), topic="a.t", marks=True),
    case("NOT_MOVED", [FOREIGN], at(3, "krc-reset"), at(3), topic="a.t", marks=True),
    case("NOT_MOVED", {"a.t": [FOREIGN]}, at(3), marks=True),
    case("NOT_MOVED", {"b.a.t": [FOREIGN], "t": [FOREIGN]}, topic="a.t"),
    case("ROWS_LOST", {}, moved()),
    case("ROWS_LOST", {"other": [FOREIGN]}, marked(3)),
    case("ROWS_LOST", [DELETED], moved(), topic="copy", present={"old"}),
    case("OTHER_CLIENT", [row()], at(6)),
    case("OTHER_CLIENT", [row(5, NO_TOPIC_ID, "")], at(6)),
    case("OTHER_CLIENT", [row()], at(6), here=Identity()),
    case("REWOUND", [row()], marked(6)),
    case("REWOUND", [Checkpoint(5)], marked(6)),
    case("REWOUND", [row(2)], moved()),
    case("LEFT_BEHIND", [FOREIGN], at(3)),
    # libkrc refuses a checkpoint of another cluster, and reports a recreated topic.
    case("CONTINUE", [FOREIGN]),
    case("CONTINUE", [FOREIGN], marked(6)),
    case("CONTINUE", [row(5, NO_TOPIC_ID, "there")], at(6)),
    case("CONTINUE", [row(0, "old")]),
    case("CONTINUE", [DELETED], at(6)),
    case("CONTINUE", [REBUILT], here=Identity("new")),
    case("CONTINUE", [row()]),
    case("CONTINUE", [row()], at(5)),
    case("CONTINUE", [row()], at(6, "krc-reset")),
    case("CONTINUE", [Checkpoint(0, row().text)], at(6)),
    case("CONTINUE", [Checkpoint(2)], moved()),
    case("CONTINUE", {"t": [FOREIGN], "a.t": [row()]}, moved(), topic="a.t"),
    case("CONTINUE", [FOREIGN], at(3), topic="a.t"),
    case("CONTINUE", [FOREIGN], at(3, "krc-reset"), topic="a.t", marks=True),
    case("CONTINUE", [FOREIGN], topic="at"),
    case("CONTINUE", [row()], topic="a.t"),
    case("CONTINUE", {"a.t": [FOREIGN]}),
]


@pytest.mark.parametrize("verdict, facts", CASES)
def test_the_table(verdict, facts):
    assert decide(Facts(*facts), 0).name == verdict


def test_an_absent_offset_has_no_mark():
    assert not is_marked(None) and not move_of(None)


@pytest.mark.parametrize(
    "type, start, end, losses",
    [
        ("RESET", 2, 5, [(2, 5, "deleted")]),
        ("RESET", None, 5, []),
        ("RESET", 2, None, []),
        ("LOST", 2, 3, [(2, 3, "lost")]),
        ("LOST", 2, 2, []),
        ("TRUNCATED", 5, 2, [(2, None, "truncated")]),
        ("RECREATED", 5, 0, [(5, None, "recreated")]),
        ("RECREATED", 5, 1, [(5, None, "recreated"), (0, 1, "deleted")]),
    ],
)
def test_the_losses_of_an_event(type, start, end, losses):
    event = SimpleNamespace(type=EventType[type], from_offset=start, to_offset=end, message="")
    assert [loss[2:5] for loss in losses_of(event, ("t", 0))] == losses
