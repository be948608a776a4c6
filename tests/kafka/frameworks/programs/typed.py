"""A program for mypy, which must accept it with either package's Consumer."""

import confluent_kafka
from confluent_kafka import Consumer, DeserializingConsumer, Message, TopicPartition


def handle(message: Message) -> None:
    print(message.value(), message.latency())


def on_assign(consumer: confluent_kafka.Consumer, partitions: list[TopicPartition]) -> None:
    consumer.assign(partitions)


class Counting(Consumer):
    count = 0

    def poll(self, timeout: float = -1) -> Message | None:
        self.count += 1
        return super().poll(timeout)


def work(consumer: Consumer) -> list[TopicPartition]:
    consumer.subscribe(["t"], on_assign=on_assign)
    on_assign(consumer, [])
    messages: list[Message] = consumer.consume(10)
    if (message := consumer.poll(1)) is not None:
        handle(message)
    consumer.store_offsets(messages[0])
    print(consumer.memberid().upper(), consumer.cluster_id().upper())
    return consumer.commit(message=messages[0], asynchronous=False)


with Counting({"group.id": "g"}) as counting:
    print(work(counting), counting.count)
work(DeserializingConsumer[str, int]({"group.id": "g"}))
