# Generated from aio/queues.py by generate.py. Do not edit.
"""Work queues."""

from collections.abc import Iterable, Iterator, Mapping
from datetime import timedelta
from functools import partial
from typing import Any

from ._caller import Caller
from ._leases import Leases
from ._runtime import Handler, nothing_to_await
from ._values import Duration, Fields, bytes_of, millis, record, several, stored_field
from .aio.queues import Delivery as Delivery
from .aio.queues import MessageState as MessageState
from .aio.queues import Published as Published
from .aio.queues import StoredMessage as StoredMessage
from .aio.queues import WaitingReason as WaitingReason
from .dead_letters import DeadLetter, RedriveState
from .errors import Postpone, RejectedError, server_error
from .worker import Attempt, LeaseWorker, Worker, consumer_name


class QueueWorker(LeaseWorker[Delivery]):
    """A worker whose handlers can postpone a message."""

    def __init__(
        self,
        call: Caller,
        queue: str,
        handler: Handler[Any],
        concurrency: int,
        lease: Duration,
        lease_max: Duration,
        grace: Duration,
    ) -> None:
        consumer = consumer_name()

        def receive(call: Caller, limit: int, wait: float) -> list[Delivery]:
            return Queues(call).receive(queue, limit, wait=wait, lease=lease, consumer=consumer)

        super().__init__(Queues(call), {"queue": queue}, receive, handler, concurrency, lease, lease_max, grace)

    def _item_of(self, attempt: Attempt[Delivery]) -> object:
        def postpone(postponed: Postpone) -> object:
            if attempt.runner is None:
                raise RejectedError("LEASE_LOST", "the handler of the delivery has ended")
            attempt.postponed = postponed
            return nothing_to_await()

        attempt.delivery._on_postpone(postpone)
        return attempt.delivery


class Queues(Leases[Delivery]):
    """Payloads are `str` or `bytes`; other values are sent as JSON text. Times are in seconds."""

    def __init__(self, call: Caller) -> None:
        super().__init__(call, "queue")

    def create(self, /, queue: str, **settings: int | str | timedelta) -> bool:
        """Creates a queue and returns True, or changes its settings. They have the server's names: `lease_ms=5000`."""
        return bool(self._call("queue.create", queue=queue, **settings)["created"])

    def delete(self, queue: str, *, force: bool = False) -> None:
        """An internal queue of the server needs `force`."""
        self._call("queue.delete", queue=queue, force=force or None)

    def stats(self, queue: str) -> Fields:
        return dict(self._call("queue.stats", queue=queue))

    def messages(self, queue: str, *, state: MessageState | None = None) -> Iterator[Fields]:
        """Yields messages without their payloads, and without receiving them. A delayed one has `due_ms`."""
        return self._call.pages("queue.messages", queue=queue, state=state)

    def peek(self, queue: str, message_id: str) -> StoredMessage:
        """Returns a message without receiving it. Fails with MESSAGE_NOT_FOUND."""
        return self._peek(queue=queue, message_id=message_id)

    def peek_by_key(self, queue: str, message_key: str) -> StoredMessage:
        """Returns the newest message with this key, without receiving it. Fails with MESSAGE_NOT_FOUND."""
        return self._peek(queue=queue, message_key=message_key)

    def _peek(self, **named: str) -> StoredMessage:
        found = self._call("queue.peek", **named)
        return record(StoredMessage, {**found, "payload": bytes_of(found, "payload")})

    def promote(self, queue: str, *message_ids: str) -> int:
        """Makes delayed messages ready at once, and returns how many were delayed."""
        return self._count("queue.promote", queue, "ids", message_ids)

    def publish(
        self,
        queue: str,
        payload: object,
        *,
        priority: int | None = None,
        delay: Duration | None = None,
        ttl: Duration | None = None,
        max_deliveries: int | None = None,
        dedup_id: str | None = None,
        ordering_key: str | None = None,
        fairness_key: str | None = None,
        message_key: str | None = None,
        replace: bool = False,
        delay_max: Duration | None = None,
        headers: Mapping[str, str] | None = None,
    ) -> Published:
        """Within a priority, the messages of different fairness keys, such as tenants, take turns.

        While the queue has a message with the `message_key`, a further one is a duplicate. With `replace` it replaces
        the waiting one, and restarts the delay, up to `delay_max` since the first of the replaced messages.
        """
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
            fairness_key=fairness_key,
            message_key=message_key,
            replace=replace or None,
            delay_ms_max=millis(delay_max),
            headers=dict(headers) if headers else None,
        )
        return record(Published, answer)

    def publish_all(self, queue: str, payloads: Iterable[object]) -> list[Published]:
        """Publishes all messages or none."""
        several("payloads", payloads)
        messages = [stored_field("payload", payload, self._call.exact_values) for payload in payloads]
        answers = self._call("queue.mpublish", queue=queue, messages=messages)["messages"] if messages else []
        return [Published(answer["message_id"], answer["duplicate"]) for answer in answers]

    def receive(
        self,
        queue: str,
        limit: int = 1,
        *,
        wait: Duration = 0,
        lease: Duration | None = None,
        consumer: str | None = None,
    ) -> list[Delivery]:
        """Returns up to `limit` messages under a lease, and waits up to `wait` seconds for the first."""
        answer = self._call(
            "queue.receive", queue=queue, max=limit, wait_ms=millis(wait), lease_ms=millis(lease), consumer=consumer
        )
        deliveries = [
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
                each.get("message_key"),
                each.get("fairness_key"),
                each.get("trusted", False),
            )
            for each in answer["messages"]
        ]
        for delivery in deliveries:
            delivery._on_postpone(partial(self._postpone, queue, delivery.receipt))
        return deliveries

    def ack_all(self, deliveries: Iterable[Delivery]) -> None:
        """Acknowledges deliveries of one queue in one request.

        If the server refuses some, it still acknowledges the others, and the error lists them in `refused`.
        """
        batch = list(deliveries)
        if len(queues := {each.queue for each in batch}) > 1:
            raise ValueError(f"the deliveries belong to different queues: {sorted(queues)}")
        if batch and (refused := self._settle_all("ack", [each.receipt for each in batch], **batch[0]._source)):
            receipt, first = next(iter(refused.items()))
            message = f"{len(refused)} of {len(batch)} acks were refused; ack of {receipt}: {first.message}"
            error = server_error(first.code, message)
            error.refused = refused
            raise error

    def _postpone(self, queue: str, receipt: str, postponed: Postpone) -> None:
        self._call("queue.nack", queue=queue, receipt=receipt, release=True, delay_ms=millis(postponed.delay) or None)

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

    def discard_dead_letters(self, queue: str, *message_ids: str) -> int:
        """Removes the dead letters with these ids, and returns how many. One that was redriven meanwhile stays."""
        return self._count("queue.remove", queue, "dead_ids", message_ids)

    def _count(self, command: str, queue: str, argument: str, ids: tuple[str, ...]) -> int:
        """Returns for how many ids the command has succeeded."""
        results = self._call(command, queue=queue, **{argument: ids})["results"] if ids else []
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
        lease: Duration = 30,
        lease_max: Duration = 3600,
        grace: Duration = 30,
    ) -> Worker:
        """Starts to call `handler` for each message. It is acknowledged if the handler returns."""
        return QueueWorker(self._call, queue, handler, concurrency, lease, lease_max, grace)
