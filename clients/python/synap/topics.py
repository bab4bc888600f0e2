# Generated from aio/topics.py by generate.py. Do not edit.
"""Topics: rooms that are divided into partitions."""

from collections.abc import Iterable, Mapping

from ._caller import Caller
from ._values import several
from .aio.topics import PublishedToTopic as PublishedToTopic
from .events import NewEvent


class Topics:
    def __init__(self, call: Caller) -> None:
        self._call = call

    def create(self, topic: str, partitions: int, **settings: object) -> bool:
        """Creates a topic and returns True. A topic that exists stays as it is."""
        named = {"topic": topic, "num_partitions": partitions, **settings}
        return self._call.unless("TOPIC_EXISTS", "topic.create", **named) is not None

    def grow_to(self, topic: str, partitions: int) -> None:
        """Adds partitions until the topic has this many; its groups rebalance.

        A key can then belong to another partition, so its later events can be consumed before its earlier ones.
        """
        self._call("topic.alter", topic=topic, num_partitions=partitions)

    def configure(self, topic: str, **settings: object) -> None:
        """Changes the `retention` or the `compaction` of all partitions, also for their existing events."""
        self._call("topic.alter", topic=topic, **settings)

    def delete(self, topic: str) -> None:
        self._call("topic.delete", topic=topic)

    def publish(
        self,
        topic: str,
        data: object,
        *,
        type: str | None = None,
        key: str | None = None,
        headers: Mapping[str, str] | None = None,
        metadata: Mapping[str, str] | None = None,
    ) -> PublishedToTopic:
        """Appends an event. Events with the same key go to the same partition."""
        named = {"topic": topic, **NewEvent(data, type, key, headers, metadata)._fields(self._call.exact_values)}
        answer = self._call.send("topic.publish", named)
        return PublishedToTopic(answer["partition_id"], answer["offset"])

    def publish_all(self, topic: str, events: Iterable[NewEvent]) -> list[PublishedToTopic]:
        """Appends all events or none."""
        several("events", events)
        listed = [event._fields(self._call.exact_values) for event in events]
        answers = self._call("topic.publish", topic=topic, events=listed)["results"] if listed else []
        return [PublishedToTopic(answer["partition_id"], answer["offset"]) for answer in answers]
