"""The worker of an exclusive group, whose members own partitions."""

import math
import time
from collections.abc import Callable, Coroutine
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from .._calls import log
from .._options import pause
from .._values import Duration, Fields, T, millis, seconds
from ..errors import (
    IndeterminateError,
    PermanentFailure,
    RejectedError,
    ServerFaultError,
    SynapError,
    TransactionAbortedError,
)
from ..events import Event
from ._caller import AsyncCaller
from ._handler_transactions import AsyncHandlerTransactions, AsyncOutcome
from ._runtime import AsyncCondition, AsyncFlag, AsyncHandler, AsyncTask
from .rooms import read_event
from .subscription import AsyncSubscription
from .worker import HUNG_HANDLERS_MAX, AsyncWorker

_BEAT_SECONDS = 0.25
_HANDLER_BACKOFF = (0.1, 10.0)


@dataclass
class _Partition:
    id: int
    committed: int | None
    """The offset that the server had when the worker last looked or committed."""
    next: int | None
    error: SynapError | None = None
    attempt_ends: float = math.inf
    """The time limit of the handler that runs."""
    is_abandoned: bool = False
    """Whether another reader has replaced this one."""
    event: Event | None = None
    """The event that is in the handler."""
    transactions: AsyncHandlerTransactions = field(default_factory=AsyncHandlerTransactions)
    """The transactions of the last attempt."""
    is_committing: bool = False
    """Whether the worker or a transaction is committing. Two commits at once could move the offset back."""


class AsyncOffsetCommit:
    """Commits the offset after an event in the transaction of its handler."""

    def __init__(self, worker: "AsyncOrderedWorker", partition: _Partition, event: Event) -> None:
        self._worker, self._partition, self._offset = worker, partition, event.offset + 1
        self._changed = worker._changed

    async def run(self, send: Callable[[list[Fields]], Coroutine[Any, Any, T]]) -> T:
        """Sends the transaction with two more steps: the offset is still the known one, and its commit."""
        partition = self._partition
        with self._changed:
            await self._changed.wait_for(lambda: not partition.is_committing)
            if partition.is_abandoned or (partition.committed or 0) >= self._offset:
                raise RejectedError("STALE_GENERATION", "the event is committed, or another handler has it")
            partition.is_committing = True
        place = {"group_id": self._worker._name, "partition_id": partition.id}
        member = {
            "member_id": self._worker._member["member_id"],
            "generation": self._worker._place.get("generation", 0),
        }
        guard = {"command": "transaction.require", "payload": {**place, "committed_offset": partition.committed}}
        try:
            result = await send(
                [guard, {"command": "group.commit", "payload": {**place, **member, "offset": self._offset}}]
            )
            partition.committed = partition.next = self._offset
            return result
        except BaseException as error:
            if _makes_offset_unknown(error):
                partition.next, partition.is_abandoned = partition.committed, True
                partition.error = RejectedError("STALE_GENERATION", f"the offset of partition {partition.id} is stale")
            raise
        finally:
            with self._changed:
                partition.is_committing = False
                self._changed.notify_all()


def _makes_offset_unknown(error: BaseException) -> bool:
    """Whether the worker must read its assignment and the offset again after this failure of a transaction."""
    if isinstance(error, TransactionAbortedError):
        return error.condition.type == "committed_offset"
    if isinstance(error, RejectedError):
        return error.code in ("STALE_GENERATION", "MEMBER_NOT_FOUND")
    return isinstance(error, IndeterminateError | ServerFaultError) or not isinstance(error, SynapError | ValueError)


class AsyncOrderedWorker(AsyncWorker):
    """Works in rounds, one for each assignment: it reads from the committed offsets, stops, commits and releases."""

    def __init__(
        self,
        call: AsyncCaller,
        group: str,
        handler: AsyncHandler[Event],
        member: str,
        session_timeout: Duration | None,
        attempt_max: Duration,
        grace: Duration,
    ) -> None:
        if not seconds(attempt_max) > 0:
            raise ValueError("attempt_max must be above 0")
        super().__init__(call, group, handler, grace)
        self._call, self._handler, self._session_timeout = call, handler, session_timeout
        self._member = {"group": group, "member_id": member}
        self._place: Fields = {}
        """The server's last assignment; empty outside a session."""
        self._session_ends = 0.0
        self._partitions: list[_Partition] = []
        self._attempt_max = seconds(attempt_max)
        self._hung: list[AsyncTask] = []
        self._changed = AsyncCondition()
        self._start(self._work)

    def _offset_commit(self, event: Event, outcome: AsyncOutcome) -> AsyncOffsetCommit | None:
        """Returns None unless a handler of this worker has the event. That attempt then depends on the outcome."""
        partition = next((each for each in self._partitions if each.event is event), None)
        if partition is None:
            return None
        partition.transactions.add(outcome)
        return AsyncOffsetCommit(self, partition, event)

    async def _work(self) -> None:
        failures = 0
        while not self._stopping.is_set():
            try:
                await self._commit()
                await self._join()
                await self._round()
                failures = 0
            except SynapError as error:
                if error.code == "MEMBER_REPLACED":
                    raise
                if error.code in ("MEMBER_NOT_FOUND", "GROUP_NOT_FOUND"):
                    self._place, self._partitions = {}, []
                await self._recover(error, failures)
                failures += 1
        if self._place:
            with suppress(RejectedError):  # The session has ended already.
                await self._commit()
                await self._call("group.leave", **self._member)

    async def _join(self) -> None:
        """Generation 0 starts a session. A later one releases the partitions that it has assigned to others."""
        generation = self._place.get("generation", 0)
        timeout = millis(self._session_timeout)
        self._note(await self._call("group.join", **self._member, generation=generation, session_timeout_ms=timeout))
        await self._beat()

    async def _beat(self) -> None:
        self._note(await self._call("group.assignment", **self._member))
        await self._renew()

    async def _renew(self) -> None:
        """Sends a heartbeat when a third of the session has passed."""
        now, timeout = time.monotonic(), self._place["session_timeout_ms"] / 1000
        if self._session_ends - now < timeout * 2 / 3:
            await self._call("group.heartbeat", **self._member)
            self._session_ends = now + timeout

    def _note(self, place: Fields) -> None:
        if self._place and place.get("member_epoch") != self._place.get("member_epoch"):
            raise RejectedError("MEMBER_REPLACED", "another worker has joined the group with this member name")
        self._place = place

    async def _offsets(self) -> dict[int, int | None]:
        offsets = (await self._call("group.offsets", group=self._name))["offsets"]
        return {each["partition_id"]: each["offset"] for each in offsets}

    async def _round(self) -> None:
        place, offsets = self._place, await self._offsets()
        self._partitions = [_Partition(each, offsets[each], offsets[each]) for each in place["partitions"]]
        over = AsyncFlag()
        subscriptions: dict[int, AsyncSubscription[object]] = {}
        readers: dict[int, AsyncTask] = {}

        async def start(partition: _Partition) -> None:
            events = subscriptions[partition.id] = await self._subscribe(partition)
            readers[partition.id] = self._spawn(partial(self._read, partition, events, over))

        try:
            for partition in self._partitions:
                await start(partition)
            while self._place == place and not place["revoked"] and not await self._stopping.wait(self._beat_seconds()):
                await self._commit()
                for index, partition in enumerate(self._partitions):
                    if partition.error:
                        raise partition.error
                    if time.monotonic() > partition.attempt_ends and self._can_abandon():
                        await self._abandon(partition, readers.pop(partition.id))
                        await subscriptions[partition.id].close()
                        self._partitions[index] = _Partition(partition.id, partition.committed, partition.next)
                        await start(self._partitions[index])
        finally:
            over.set()
            for subscription in subscriptions.values():
                await subscription.close()
            await self._finish(list(readers.values()))

    def _can_abandon(self) -> bool:
        self._hung = [reader for reader in self._hung if not reader.ended.is_set()]
        return len(self._hung) < HUNG_HANDLERS_MAX

    async def _abandon(self, partition: _Partition, reader: AsyncTask) -> None:
        log.error("the handler of partition %d of %s exceeds attempt_max", partition.id, self._name)
        partition.is_abandoned = True
        self._hung.append(reader)
        await self._cancel([reader])

    def _beat_seconds(self) -> float:
        return float(min(_BEAT_SECONDS, self._place["session_timeout_ms"] / 4000))

    def _subscribe(self, partition: _Partition) -> AsyncSubscription[object]:
        start = {"from": "first" if partition.next is None else str(partition.next)}
        if topic := self._place.get("topic"):
            named = {"topic": topic, "partitions": [partition.id], **start}
            return AsyncSubscription(self._call, "topic.subscribe", named, read_event, 64)
        return AsyncSubscription(self._call, "stream.subscribe", {"room": self._place["room"], **start}, read_event, 64)

    async def _finish(self, readers: list[AsyncTask]) -> None:
        """Waits for the handlers that run, and keeps the session meanwhile."""
        deadline = time.monotonic() + self._grace
        for reader in readers:
            while not await reader.ended.wait(self._beat_seconds()) and time.monotonic() < deadline:
                with suppress(SynapError):  # The commit that follows meets the same error, and reports it.
                    await self._renew()
        await self._cancel(readers)

    async def _commit(self) -> None:
        """Renews the session, and commits what has been handled."""
        while self._place:
            await self._beat()
            owned = self._place["partitions"] + self._place["revoked"]
            with self._changed:
                idle = [each for each in self._partitions if each.id in owned and not each.is_committing]
                moved = [each for each in idle if each.next != each.committed]
                for each in moved:
                    each.is_committing = True
            try:
                await self._commit_offsets(moved)
                return
            except RejectedError as error:
                if error.code != "STALE_GENERATION":
                    raise
            finally:
                with self._changed:
                    for each in moved:
                        each.is_committing = False
                    self._changed.notify_all()

    async def _commit_offsets(self, partitions: list[_Partition]) -> None:
        # An offset that this worker has not committed was reset by an operator, and must stay.
        stored = await self._offsets() if partitions else {}
        if moved := [(each, each.next) for each in partitions if stored[each.id] == each.committed]:
            offsets = [{"partition_id": each.id, "offset": offset} for each, offset in moved]
            await self._call("group.commit", **self._member, generation=self._place["generation"], offsets=offsets)
            for each, offset in moved:
                each.committed = offset

    async def _read(self, partition: _Partition, events: AsyncSubscription[object], over: AsyncFlag) -> None:
        try:
            async for event in events:
                if not isinstance(event, Event):
                    log.warning("partition %d of %s misses events: %s", partition.id, self._name, event)
                elif await self._handle(partition, event, over):
                    partition.next = event.offset + 1
                else:
                    return
        except SynapError as error:
            partition.error = error

    async def _handle(self, partition: _Partition, event: Event, over: AsyncFlag) -> bool:
        """Calls the handler until it succeeds or gives up. Returns False if the round ends before."""
        failures = 0
        while not (over.is_set() or self._stopping.is_set() or partition.is_abandoned):
            if time.monotonic() > self._session_ends:
                # Another member may own the partition.
                await over.wait(_BEAT_SECONDS)
                continue
            partition.attempt_ends = time.monotonic() + self._attempt_max
            partition.event, partition.transactions = event, AsyncHandlerTransactions()
            _, failure = await partition.transactions.call(self._handler, event)
            partition.event, partition.attempt_ends = None, math.inf
            if partition.error:
                return False
            if failure is None:
                return True
            if isinstance(failure, PermanentFailure):
                log.error("the worker of %s skips the event %s", self._name, event.id, exc_info=failure)
                return True
            log.error("the handler of %s has failed on the event %s", self._name, event.id, exc_info=failure)
            if partition.committed == event.offset + 1:  # It has failed after its transaction.
                return True
            await over.wait(pause(failures, _HANDLER_BACKOFF))
            failures += 1
        return False
