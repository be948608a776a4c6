"""A consumer of krc.confluent that makes one call at a time.

It has the arguments, the commands and the output of puppet.c, as far as confluent-kafka has them.
"""

import select
import sys

from confluent_kafka import OFFSET_BEGINNING, KafkaError, KafkaException, TopicPartition
from krc.confluent import Consumer

TURN = 0.05  # seconds


class Puppet:
    def __init__(self, properties):
        self.last_offset, self.has_met_loss = -1, False
        self.has_store = "offset.store.file" in properties
        more = {"enable.partition.eof": True, "error_cb": self.on_error}
        self.consumer = Consumer(properties | more)

    def on_error(self, error):
        if error.code() == KafkaError._AUTO_OFFSET_RESET:
            self.has_met_loss = True
            print("lost")

    def turn(self):
        """Finishes the last message, and returns whether there is another."""
        if (message := self.consumer.poll(TURN)) is None:
            return False
        if not message.error():
            self.last_offset = message.offset()
            print("record", message.value().decode())
        elif message.error().code() == KafkaError._PARTITION_EOF:
            print(f"caught up {message.topic()}{message.partition()} at {message.offset()}")
        else:
            raise KafkaException(message.error())
        return True

    def take(self, offset):
        while self.last_offset < int(offset):
            self.turn()

    def meet_loss(self):
        while not self.has_met_loss:
            self.turn()

    def follow(self):
        while self.turn() or not select.select([0], [], [], 0)[0]:
            pass

    def finish(self):
        """Only the next poll or a commit finishes a message."""

    def join(self, topic):
        def printer(event):
            def print_all(_, places):
                for place in places:
                    print(f"{event} {place.topic}{place.partition}")

            return print_all

        self.consumer.subscribe(
            [topic], on_assign=printer("assigned"), on_revoke=printer("revoked")
        )

    def subscribe(self, topic):
        """With an offset store, a subscription joins no group."""
        if self.has_store:
            self.consumer.subscribe([topic])
        else:
            numbers = self.consumer.list_topics(topic).topics[topic].partitions
            self.consumer.assign([TopicPartition(topic, number) for number in numbers])

    def subscribe_from_earliest(self, topic):
        self.consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])

    def metadata(self):
        self.consumer.consumer_group_metadata()

    def commit(self):
        self.consumer.commit(asynchronous=False)

    def leave(self):
        if self.consumer.memberid() or self.has_store:
            self.consumer.unsubscribe()
            while self.consumer.assignment():  # only a poll revokes the partitions
                self.turn()
        else:
            self.consumer.unassign()

    def close(self):
        self.consumer.close()


sys.stdout.reconfigure(line_buffering=True)
puppet = Puppet(dict(zip(sys.argv[2::2], sys.argv[3::2], strict=True)))
with open(0, "rb", buffering=0) as commands:  # a buffer would hide the next command from follow()
    for line in commands:
        name, *argument = line.decode().strip().split(maxsplit=1)
        getattr(puppet, name.replace("-", "_"))(*argument)
        print("= KRC_OK")
puppet.close()
