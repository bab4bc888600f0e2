"""Topics: rooms that are divided into partitions."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from .._values import several
from ..events import NewEvent
from ._caller import AsyncCaller


@dataclass(frozen=True)
class PublishedToTopic:
    partition: int
    offset: int


class AsyncTopics:
    def __init__(self, call: AsyncCaller) -> None:
        self._call = call

    async def create(self, topic: str, partitions: int, **settings: object) -> bool:
        """Creates a topic and returns True. A topic that exists stays as it is."""
        named = {"topic": topic, "num_partitions": partitions, **settings}
        return await self._call.unless("TOPIC_EXISTS", "topic.create", **named) is not None

    async def grow_to(self, topic: str, partitions: int) -> None:
        """Adds partitions until the topic has this many; its groups rebalance.

        A key can then belong to another partition, so its later events can be consumed before its earlier ones.
        """
        await self._call("topic.alter", topic=topic, num_partitions=partitions)

    async def configure(self, topic: str, **settings: object) -> None:
        """Changes the `retention` or the `compaction` of all partitions, also for their existing events."""
        await self._call("topic.alter", topic=topic, **settings)

    async def delete(self, topic: str) -> None:
        await self._call("topic.delete", topic=topic)

    async def publish(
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
        answer = await self._call.send("topic.publish", named)
        return PublishedToTopic(answer["partition_id"], answer["offset"])

    async def publish_all(self, topic: str, events: Iterable[NewEvent]) -> list[PublishedToTopic]:
        """Appends all events or none."""
        several("events", events)
        listed = [event._fields(self._call.exact_values) for event in events]
        answers = (await self._call("topic.publish", topic=topic, events=listed))["results"] if listed else []
        return [PublishedToTopic(answer["partition_id"], answer["offset"]) for answer in answers]
