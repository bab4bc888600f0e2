# Generated from aio/queues.py by generate.py. Do not edit.
"""Work queues."""

from collections.abc import Iterable, Iterator, Mapping

from ._caller import Caller
from ._leases import Leases
from ._runtime import Handler
from ._values import Fields, bytes_of, millis, record, several, stored_field
from .aio.queues import Delivery as Delivery
from .aio.queues import Published as Published
from .dead_letters import DeadLetter, RedriveState
from .worker import LeaseWorker, Worker, consumer_name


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
            **stored_field("payload", payload, self._call.exact_values),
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
        messages = [stored_field("payload", payload, self._call.exact_values) for payload in payloads]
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
        """Yields the dead letters without their payloads, oldest first. Filters are such as `reason` or `error`."""
        return self._call.pages("queue.dead", queue=queue, **filters)

    def dead_letter(self, queue: str, message_id: str) -> DeadLetter:
        """Returns a dead letter with its payload and its history. Fails with MESSAGE_NOT_FOUND."""
        found = self._call("queue.deadget", queue=queue, message_id=message_id)
        return record(DeadLetter, {**found, "payload": bytes_of(found, "payload")})

    def redrive(self, queue: str, *message_ids: str, ids: Iterable[str] | None = None, **filters: int | str) -> Fields:
        """Publishes dead letters again: those with these ids, or else all that match filters such as `reason`.

        Pass a list as `ids`: an empty one then selects nothing, whereas `*[]` is a call without ids.
        """
        several("ids", ids)
        selected = [*message_ids, *(ids or ())]
        if ids is not None and not selected:
            return {"results": [], "done": 0, "refused": 0}
        return dict(self._call("queue.redrive", queue=queue, ids=selected or None, **filters))

    def redrive_state(self, queue: str) -> RedriveState:
        return record(RedriveState, self._call("queue.redrivestate", queue=queue))

    def stop_redrive(self, queue: str) -> bool:
        """Returns whether a redrive was running."""
        return bool(self._call("queue.redrivestop", queue=queue)["stopped"])

    def remove_dead_letters(self, queue: str, *message_ids: str) -> int:
        """Removes the messages with these ids, also if they are not dead letters. Returns how many."""
        results = self._call("queue.remove", queue=queue, ids=message_ids)["results"] if message_ids else []
        return sum(each["success"] for each in results)

    def purge_dead_letters(self, queue: str) -> int:
        """Removes all dead letters, and returns how many."""
        return int(self._call("queue.purge", queue=queue, scope="dead")["purged"])

    def worker(
        self,
        queue: str,
        handler: Handler[Delivery],
        *,
        concurrency: int = 1,
        lease: float = 30,
        lease_max: float = 3600,
        grace: float = 30,
    ) -> Worker:
        """Starts to call `handler` for each message. It is acknowledged if the handler returns."""
        consumer = consumer_name()

        def receive(call: Caller, limit: int, wait: float) -> list[Delivery]:
            return Queues(call).receive(queue, limit, wait=wait, lease=lease, consumer=consumer)

        return LeaseWorker(self, {"queue": queue}, receive, handler, concurrency, lease, lease_max, grace)
