"""Work queues."""

import json
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass

from ._caller import Caller
from ._leases import Leases
from ._values import Fields, Json, bytes_of, millis, several, stored_field
from .worker import LeaseWorker, Worker, consumer_name


@dataclass(frozen=True)
class Published:
    message_id: str
    duplicate: bool
    """Whether the queue already had a message with this `dedup_id`."""


@dataclass(frozen=True)
class Delivery:
    queue: str
    message_id: str
    receipt: str
    payload: bytes
    headers: dict[str, str]
    priority: int
    delivery_count: int
    ordering_key: str | None
    redelivered: bool = False
    """Whether it was delivered before, also if that ended with a release or a lost connection."""

    @property
    def text(self) -> str:
        return self.payload.decode()

    def json(self) -> Json:
        return json.loads(self.payload)

    @property
    def _source(self) -> Fields:
        return {"queue": self.queue}


class Queues(Leases[Delivery]):
    """Payloads are `str` or `bytes`; other values are sent as JSON text. Times are in seconds."""

    def __init__(self, call: Caller) -> None:
        super().__init__(call, "queue")

    def create(self, queue: str, **settings: int | str) -> bool:
        """Creates a queue and returns True, or changes its settings. They have the server's names: `lease_ms=5000`."""
        return bool(self._call("queue.create", queue=queue, **settings)["created"])

    def delete(self, queue: str, *, force: bool = False) -> None:
        """An internal queue of the server needs `force`."""
        self._call("queue.delete", queue=queue, force=force or None)

    def stats(self, queue: str) -> Fields:
        return dict(self._call("queue.stats", queue=queue))

    def publish(
        self,
        queue: str,
        payload: object,
        *,
        priority: int | None = None,
        delay: float | None = None,
        ttl: float | None = None,
        max_deliveries: int | None = None,
        dedup_id: str | None = None,
        ordering_key: str | None = None,
        headers: Mapping[str, str] | None = None,
    ) -> Published:
        answer = self._call(
            "queue.publish",
            queue=queue,
            **stored_field("payload", payload),
            priority=priority,
            delay_ms=millis(delay),
            ttl_ms=millis(ttl),
            max_deliveries=max_deliveries,
            dedup_id=dedup_id,
            ordering_key=ordering_key,
            headers=dict(headers) if headers else None,
        )
        return Published(answer["message_id"], answer["duplicate"])

    def publish_all(self, queue: str, payloads: Iterable[object]) -> list[Published]:
        """Publishes all messages or none."""
        several("payloads", payloads)
        messages = [stored_field("payload", payload) for payload in payloads]
        answers = self._call("queue.mpublish", queue=queue, messages=messages)["messages"] if messages else []
        return [Published(answer["message_id"], answer["duplicate"]) for answer in answers]

    def receive(
        self, queue: str, limit: int = 1, *, wait: float = 0, lease: float | None = None, consumer: str | None = None
    ) -> list[Delivery]:
        """Returns up to `limit` messages under a lease, and waits up to `wait` seconds for the first."""
        answer = self._call(
            "queue.receive", queue=queue, max=limit, wait_ms=millis(wait), lease_ms=millis(lease), consumer=consumer
        )
        return [
            Delivery(
                queue,
                each["message_id"],
                each["receipt"],
                bytes_of(each, "payload"),
                each["headers"],
                each["priority"],
                each["delivery_count"],
                each.get("ordering_key"),
                each.get("redelivered", each["delivery_count"] > 1),
            )
            for each in answer["messages"]
        ]

    def dead_letters(self, queue: str, **filters: int | str) -> Iterator[Fields]:
        return self._call.pages("queue.dead", queue=queue, **filters)

    def redrive(self, queue: str, *message_ids: str, **filters: int | str) -> Fields:
        """Publishes dead letters again: those with these ids, or all that match filters such as `reason`."""
        return dict(self._call("queue.redrive", queue=queue, ids=message_ids or None, **filters))

    def worker(
        self,
        queue: str,
        handler: Callable[[Delivery], object],
        *,
        concurrency: int = 1,
        lease: float = 30,
        lease_max: float = 3600,
        grace: float = 30,
    ) -> Worker:
        """Starts to call `handler` for each message. It is acknowledged if the handler returns."""
        consumer = consumer_name()

        def receive(limit: int, wait: float) -> list[Delivery]:
            return self.receive(queue, limit, wait=wait, lease=lease, consumer=consumer)

        return LeaseWorker(self, {"queue": queue}, receive, handler, concurrency, lease, lease_max, grace)
