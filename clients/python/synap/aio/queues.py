"""Work queues."""

import json
from collections.abc import AsyncIterator, Callable, Iterable, Mapping
from dataclasses import dataclass, field
from datetime import timedelta
from functools import partial
from typing import Any, Literal, TypeAlias

from .._values import Duration, Fields, Json, bytes_of, millis, record, several, stored_field
from ..dead_letters import DeadLetter, RedriveState
from ..errors import Postpone, RejectedError, server_error
from ._caller import AsyncCaller
from ._leases import AsyncLeases
from ._runtime import AsyncHandler, nothing_to_await
from .worker import AsyncLeaseWorker, AsyncWorker, Attempt, consumer_name

MessageState: TypeAlias = Literal["ready", "delayed", "waiting", "leased", "dead"]
WaitingReason: TypeAlias = Literal[
    "delay",
    "paused",
    "predecessor",
    "ordering_key",
    "fairness_limit",
    "in_flight_limit",
    "rate_limit",
    "no_worker",
    "backlog",
]


@dataclass(frozen=True)
class Published:
    message_id: str
    duplicate: bool
    """Whether the queue already had a message with this `dedup_id` or `message_key`."""
    replaced: bool = False
    """Whether it has replaced a waiting message."""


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
    message_key: str | None = None
    fairness_key: str | None = None
    trusted: bool = False
    """Whether the server has published it for a webhook or a built-in job."""

    @property
    def text(self) -> str:
        return self.payload.decode()

    def json(self) -> Json:
        return json.loads(self.payload)

    def postpone(self, delay: Duration) -> Any:
        """Has it delivered again in `delay` seconds, without using an attempt.

        In a handler, this happens when the handler returns. In an event loop, the result is a coroutine or a future.
        """
        if (postpone := vars(self).get("_postpone")) is None:
            raise TypeError("a copy of a delivery has no client: call queues.nack with delay and release")
        return postpone(Postpone(delay))

    def _on_postpone(self, postpone: Callable[[Postpone], object]) -> None:
        """The function is no field, so that a delivery can be compared, copied and pickled."""
        vars(self)["_postpone"] = postpone

    def __getstate__(self) -> Fields:
        return {name: value for name, value in vars(self).items() if name != "_postpone"}

    @property
    def _source(self) -> Fields:
        return {"queue": self.queue}


@dataclass(frozen=True, kw_only=True)
class StoredMessage:
    """A message in any state. Times are milliseconds since 1970."""

    message_id: str
    state: MessageState
    """`waiting`: behind an older message with the same ordering key or message key."""
    waiting_reason: WaitingReason | None = None
    """Why it is not delivered. `predecessor` is the leased message with the same key."""
    due_ms: int | None = None
    """When a delayed message becomes ready."""
    payload: bytes
    headers: dict[str, str] = field(default_factory=dict)
    priority: int
    ordering_key: str | None = None
    message_key: str | None = None
    fairness_key: str | None = None
    trusted: bool = False
    delivery_count: int
    published_ms: int

    @property
    def text(self) -> str:
        return self.payload.decode()

    def json(self) -> Json:
        return json.loads(self.payload)


class AsyncQueueWorker(AsyncLeaseWorker[Delivery]):
    """A worker whose handlers can postpone a message."""

    def __init__(
        self,
        call: AsyncCaller,
        queue: str,
        handler: AsyncHandler[Any],
        concurrency: int,
        lease: Duration,
        lease_max: Duration,
        grace: Duration,
    ) -> None:
        consumer = consumer_name()

        async def receive(call: AsyncCaller, limit: int, wait: float) -> list[Delivery]:
            return await AsyncQueues(call).receive(queue, limit, wait=wait, lease=lease, consumer=consumer)

        super().__init__(AsyncQueues(call), {"queue": queue}, receive, handler, concurrency, lease, lease_max, grace)

    def _item_of(self, attempt: Attempt[Delivery]) -> object:
        def postpone(postponed: Postpone) -> object:
            if attempt.runner is None:
                raise RejectedError("LEASE_LOST", "the handler of the delivery has ended")
            attempt.postponed = postponed
            return nothing_to_await()

        attempt.delivery._on_postpone(postpone)
        return attempt.delivery


class AsyncQueues(AsyncLeases[Delivery]):
    """Payloads are `str` or `bytes`; other values are sent as JSON text. Times are in seconds."""

    def __init__(self, call: AsyncCaller) -> None:
        super().__init__(call, "queue")

    async def create(self, /, queue: str, **settings: int | str | timedelta) -> bool:
        """Creates a queue and returns True, or changes its settings. They have the server's names: `lease_ms=5000`."""
        return bool((await self._call("queue.create", queue=queue, **settings))["created"])

    async def delete(self, queue: str, *, force: bool = False) -> None:
        """An internal queue of the server needs `force`."""
        await self._call("queue.delete", queue=queue, force=force or None)

    async def stats(self, queue: str) -> Fields:
        return dict(await self._call("queue.stats", queue=queue))

    def messages(self, queue: str, *, state: MessageState | None = None) -> AsyncIterator[Fields]:
        """Yields messages without their payloads, and without receiving them. A delayed one has `due_ms`."""
        return self._call.pages("queue.messages", queue=queue, state=state)

    async def peek(self, queue: str, message_id: str) -> StoredMessage:
        """Returns a message without receiving it. Fails with MESSAGE_NOT_FOUND."""
        return await self._peek(queue=queue, message_id=message_id)

    async def peek_by_key(self, queue: str, message_key: str) -> StoredMessage:
        """Returns the newest message with this key, without receiving it. Fails with MESSAGE_NOT_FOUND."""
        return await self._peek(queue=queue, message_key=message_key)

    async def _peek(self, **named: str) -> StoredMessage:
        found = await self._call("queue.peek", **named)
        return record(StoredMessage, {**found, "payload": bytes_of(found, "payload")})

    async def promote(self, queue: str, *message_ids: str) -> int:
        """Makes delayed messages ready at once, and returns how many were delayed."""
        return await self._count("queue.promote", queue, "ids", message_ids)

    async def publish(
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
        answer = await self._call(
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

    async def publish_all(self, queue: str, payloads: Iterable[object]) -> list[Published]:
        """Publishes all messages or none."""
        several("payloads", payloads)
        messages = [stored_field("payload", payload, self._call.exact_values) for payload in payloads]
        answers = (await self._call("queue.mpublish", queue=queue, messages=messages))["messages"] if messages else []
        return [Published(answer["message_id"], answer["duplicate"]) for answer in answers]

    async def receive(
        self,
        queue: str,
        limit: int = 1,
        *,
        wait: Duration = 0,
        lease: Duration | None = None,
        consumer: str | None = None,
    ) -> list[Delivery]:
        """Returns up to `limit` messages under a lease, and waits up to `wait` seconds for the first."""
        answer = await self._call(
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

    async def ack_all(self, deliveries: Iterable[Delivery]) -> None:
        """Acknowledges deliveries of one queue in one request.

        If the server refuses some, it still acknowledges the others, and the error lists them in `refused`.
        """
        batch = list(deliveries)
        if len(queues := {each.queue for each in batch}) > 1:
            raise ValueError(f"the deliveries belong to different queues: {sorted(queues)}")
        if batch and (refused := await self._settle_all("ack", [each.receipt for each in batch], **batch[0]._source)):
            receipt, first = next(iter(refused.items()))
            message = f"{len(refused)} of {len(batch)} acks were refused; ack of {receipt}: {first.message}"
            error = server_error(first.code, message)
            error.refused = refused
            raise error

    async def _postpone(self, queue: str, receipt: str, postponed: Postpone) -> None:
        await self._call(
            "queue.nack", queue=queue, receipt=receipt, release=True, delay_ms=millis(postponed.delay) or None
        )

    def dead_letters(self, queue: str, **filters: int | str) -> AsyncIterator[Fields]:
        """Yields the dead letters without their payloads, oldest first. Filters are such as `reason` or `error`."""
        return self._call.pages("queue.dead", queue=queue, **filters)

    async def dead_letter(self, queue: str, message_id: str) -> DeadLetter:
        """Returns a dead letter with its payload and its history. Fails with MESSAGE_NOT_FOUND."""
        found = await self._call("queue.deadget", queue=queue, message_id=message_id)
        return record(DeadLetter, {**found, "payload": bytes_of(found, "payload")})

    async def redrive(
        self, queue: str, *message_ids: str, ids: Iterable[str] | None = None, **filters: int | str
    ) -> Fields:
        """Publishes dead letters again: those with these ids, or else all that match filters such as `reason`.

        Pass a list as `ids`: an empty one then selects nothing, whereas `*[]` is a call without ids.
        """
        several("ids", ids)
        selected = [*message_ids, *(ids or ())]
        if ids is not None and not selected:
            return {"results": [], "done": 0, "refused": 0}
        return dict(await self._call("queue.redrive", queue=queue, ids=selected or None, **filters))

    async def redrive_state(self, queue: str) -> RedriveState:
        return record(RedriveState, await self._call("queue.redrivestate", queue=queue))

    async def stop_redrive(self, queue: str) -> bool:
        """Returns whether a redrive was running."""
        return bool((await self._call("queue.redrivestop", queue=queue))["stopped"])

    async def discard_dead_letters(self, queue: str, *message_ids: str) -> int:
        """Removes the dead letters with these ids, and returns how many. One that was redriven meanwhile stays."""
        return await self._count("queue.remove", queue, "dead_ids", message_ids)

    async def _count(self, command: str, queue: str, argument: str, ids: tuple[str, ...]) -> int:
        """Returns for how many ids the command has succeeded."""
        results = (await self._call(command, queue=queue, **{argument: ids}))["results"] if ids else []
        return sum(each["success"] for each in results)

    async def purge_dead_letters(self, queue: str) -> int:
        """Removes all dead letters, and returns how many."""
        return int((await self._call("queue.purge", queue=queue, scope="dead"))["purged"])

    def worker(
        self,
        queue: str,
        handler: AsyncHandler[Delivery],
        *,
        concurrency: int = 1,
        lease: Duration = 30,
        lease_max: Duration = 3600,
        grace: Duration = 30,
    ) -> AsyncWorker:
        """Starts to call `handler` for each message. It is acknowledged if the handler returns."""
        return AsyncQueueWorker(self._call, queue, handler, concurrency, lease, lease_max, grace)
