"""What was committed, by Kafka's consumer and the producers' journals. krc has no part in it."""
import collections

from common import check
from ledger.evidence import Record, grouped, json_records, lines, place


def check_none(what, wrong):
    wrong = sorted(wrong)
    check(what, f"{len(wrong)}, first {wrong[:2]}" if wrong else None)


def transaction(record):
    return record.value.split(":")[0]


def of_topic(records, *topics):
    return [record for record in records if record.topic in topics]


def check_totals(name, records):
    check_none(f"{name}: transactions whose amounts do not add up to 0", (
        number for number, entries in grouped(of_topic(records, "ledger"), transaction).items()
        if sum(int(entry.value.split(":")[1]) for entry in entries) != 0))


class Truth:
    """`committed`: the records that a reader may deliver, also those that are deleted by now.
    `required`: those that it must deliver or report as lost; compaction may remove the others."""

    def __init__(self, folder):
        self.sent, self.states, self.notes = set(), {}, set()
        for line in lines(f"{folder}/journal.*"):
            self.take(*line.split())
        self.dump = {*json_records(lines(f"{folder}/read_committed"))}
        self.aborted = {*json_records(lines(f"{folder}/read_uncommitted"))} - self.dump
        self.commits = {*map(transaction, of_topic(self.dump, "ledger"))}
        self.committed = {record for record in self.sent if transaction(record) in self.commits}
        self.committed.update(of_topic(self.dump, "unclean"))
        compacted = sorted(of_topic(self.committed, "compacted"))
        newest = {record.key: record for record in compacted}
        self.required = self.committed - {*compacted} | {*newest.values()}
        self.elections = sum("elect_unclean" in line for line in lines(f"{folder}/schedule"))
        self.deleted = collections.defaultdict(int)  # the highest log start that was asked for
        for partition, offset in (map(int, line.split()) for line in lines(f"{folder}/deleted")):
            self.deleted["trimmed", partition] = max(offset, self.deleted["trimmed", partition])

    def take(self, kind, *words):
        if kind == "sent":
            self.sent.add(Record(words[0], *map(int, words[1:4]), *words[4:]))
        elif kind == "state":
            self.states[words[0]] = words[1]
        else:
            self.notes.add(words[0])

    def is_truncated(self, record):
        return record.topic == "unclean" and record.value in self.notes and record not in self.dump

    def check(self):
        """If one of these fails, the fault is Kafka's or this test's."""
        check_totals("Kafka", self.dump)
        check_none("Kafka: transactions that did not end as their producer was told", (
            (number, state) for number, state in self.states.items()
            if state != "unanswered" and (state == "committed") != (number in self.commits)))
        check_none("Kafka: records of the ledger that no journal has",
                   of_topic(self.dump - self.committed, "ledger"))
        check_none("Kafka: committed records that are missing", (
            record for record in self.required - self.dump
            if record.offset >= self.deleted[place(record)]))
        check_none("endings that no transaction had",
                   {"committed", "aborted", "fenced", "abandoned"} - {*self.states.values()})
