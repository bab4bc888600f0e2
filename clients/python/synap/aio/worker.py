"""Workers, which call a handler for each message of a queue or event of a shared group."""

import itertools
import os
import secrets
import socket
import time
from collections.abc import Callable, Collection, Coroutine
from contextvars import ContextVar
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any, Generic, TypeVar

from .._calls import log
from .._commands import settled_receipts
from .._options import pause
from .._values import Duration, Fields, millis, seconds
from ..errors import InvalidRequestError, PermanentFailure, Postpone, SynapError
from ._caller import AsyncCaller
from ._handler_transactions import AsyncHandlerTransactions, AsyncOutcome
from ._leases import AsyncLeases, D
from ._runtime import (
    AsyncCancellation,
    AsyncCondition,
    AsyncFlag,
    AsyncHandler,
    AsyncQueue,
    AsyncTask,
    check_handler,
)

W = TypeVar("W", bound="AsyncWorker")

_WAIT_SECONDS = 1.0
_CANCEL_SECONDS = 1.0
_RECEIPTS_MAX = 500
HUNG_HANDLERS_MAX = 100

_own_worker: ContextVar[object] = ContextVar("synap_worker", default=None)


def consumer_name() -> str:
    return f"{socket.gethostname()[:40]}-{os.getpid()}-{secrets.token_hex(3)}"


class AsyncWorker:
    """Runs in the background until it or its client is closed. Failures go to the logger `synap`."""

    def __init__(self, call: AsyncCaller, name: str, handler: Callable[..., object], grace: Duration) -> None:
        check_handler(handler)
        self._link, self._name, self._grace = call.link, name, seconds(grace)
        self._process = os.getpid()
        self._stopping = AsyncFlag()
        self._ended = AsyncFlag()
        self._error: Exception | None = None

    def stop(self) -> None:
        """Starts to close the worker, and returns at once. A signal handler or a handler can call it."""
        if os.getpid() == self._process:
            self._stopping.set()
            self._link.worker_stopped()

    async def close(self) -> None:
        """Takes no more work, and waits up to `grace` seconds for the handlers that run."""
        self.stop()
        if os.getpid() == self._process and _own_worker.get() is not self:
            with self._link.lock:
                self._link.calls.stop_waits()
            await self._ended.wait()

    async def wait(self, timeout: Duration | None = None) -> bool:
        """Waits until the worker has ended, and returns whether it has. Raises the error that ended it."""
        if os.getpid() != self._process:
            raise InvalidRequestError("CLIENT_CLOSED", "the worker belongs to the parent process")
        ended = await self._ended.wait(None if timeout is None else seconds(timeout))
        if ended and self._error:
            raise self._error
        return ended

    async def __aenter__(self: W) -> W:
        return self

    async def __aexit__(self, *failure: object) -> None:
        await self.close()

    def _start(self, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        async def run() -> None:
            try:
                await work()
            except Exception as error:
                log.error(
                    "the worker of %s has ended: %s", self._name, error, exc_info=not isinstance(error, SynapError)
                )
                self._error = error

        def end() -> None:
            with self._link.lock:
                self._link.workers.discard(self)
            self._ended.set()

        with self._link.lock:
            self._link.start()
            self._link.workers.add(self)
        self._task = self._spawn(run, end)

    def _spawn(
        self, work: Callable[[], Coroutine[Any, Any, None]], on_end: Callable[[], None] | None = None
    ) -> AsyncTask:
        async def run() -> None:
            _own_worker.set(self)
            await work()

        return AsyncTask(run, f"synap-worker-{self._name}", on_end)

    @staticmethod
    async def _cancel(tasks: Collection[AsyncTask]) -> None:
        """Lets the handlers that can be cancelled clean up, before their work goes to others."""
        deadline = time.monotonic() + _CANCEL_SECONDS
        for task in [each for each in tasks if each.cancel()]:
            await task.ended.wait(deadline - time.monotonic())

    async def _recover(self, error: SynapError, failures: int) -> None:
        """Pauses after a failed call. A wrong request, which would fail forever, ends the worker."""
        if isinstance(error, InvalidRequestError):
            raise error
        if failures == 0 and not self._stopping.is_set():
            log.warning("the worker of %s retries after %s", self._name, error)
        await self._stopping.wait(pause(failures, self._link.options.backoff))


@dataclass(eq=False)
class Attempt(Generic[D]):
    delivery: D
    extend_until: float
    lease_ends: float
    runner: int | None = None
    """The runner that is in its handler."""
    is_hung: bool = False
    is_settled: bool = False
    """Whether a transaction of its handler has settled it."""
    is_lost: bool = False
    """Whether its job is cancelled, or the server has refused to extend its lease."""
    postponed: Postpone | None = None
    """Set by `postpone` of the delivery. It takes effect when the handler returns."""
    cancellation: AsyncCancellation = field(default_factory=AsyncCancellation)
    transactions: AsyncHandlerTransactions = field(default_factory=AsyncHandlerTransactions)


class AsyncLeaseWorker(AsyncWorker, Generic[D]):
    """Receives only as many deliveries as it has idle handlers, so none waits here while another worker is idle."""

    def __init__(
        self,
        leases: AsyncLeases[D],
        source: Fields,
        receive: Callable[[AsyncCaller, int, float], Coroutine[Any, Any, list[D]]],
        handler: AsyncHandler[Any],
        concurrency: int,
        lease: Duration,
        lease_max: Duration,
        grace: Duration,
    ) -> None:
        if concurrency < 1 or seconds(lease) <= 0:
            raise ValueError("concurrency and lease must be above 0")
        super().__init__(leases._call, "/".join(source.values()), handler, grace)
        self._leases, self._source, self._handler = leases, source, handler
        self._receive = partial(receive, replace(leases._call, is_stopped=self._stopping.is_set))
        self._concurrency, self._lease, self._lease_max = concurrency, seconds(lease), seconds(lease_max)
        self._changed = AsyncCondition()
        self._busy: set[Attempt[D]] = set()
        self._held: set[Attempt[D]] = set()
        """Those that the worker has to settle."""
        self._ready: AsyncQueue[Attempt[D] | None] = AsyncQueue()
        self._runners: dict[int, AsyncTask] = {}
        self._runner_numbers = itertools.count()
        self._helpers: list[AsyncTask] = []
        """The tasks beside the runners, which end with the grace period."""
        self._start(self._work)

    async def _work(self) -> None:
        with self._link.lock:
            self._link.calls.commit_listeners.add(self._on_commit)
        with self._changed:
            for _ in range(self._concurrency):
                self._add_runner()
        self._add_helper(self._extend_leases)
        try:
            await self._receive_all()
        finally:
            self._stopping.set()
            with self._changed:
                await self._changed.wait_for(lambda: not self._busy, self._grace)
                unfinished, self._held = self._held, set()
                runners, helpers = list(self._runners.values()), list(self._helpers)
                self._busy.clear()
            for _ in runners:
                self._ready.put_nowait(None)
            await self._cancel([*helpers, *runners])
            with self._link.lock:
                self._link.calls.commit_listeners.discard(self._on_commit)
            await self._settle_all("nack", [each.delivery for each in unfinished if not each.is_settled], release=True)

    def _on_step(self, step: Fields, outcome: AsyncOutcome) -> None:
        """Notes a transaction that has got a step to settle a delivery."""
        for attempt in self._settled_by([step]):
            attempt.transactions.add(outcome)

    def _on_commit(self, steps: list[Fields]) -> None:
        """Notes the deliveries that a transaction has settled. It has the lock of the link, so it takes no other."""
        for attempt in self._settled_by(steps):
            attempt.is_settled = True

    def _settled_by(self, steps: list[Fields]) -> list[Attempt[D]]:
        receipts = settled_receipts(steps, self._leases._family, self._source)
        return [each for each in self._held.copy() if each.delivery.receipt in receipts] if receipts else []

    def _add_runner(self) -> None:
        number = next(self._runner_numbers)
        self._runners[number] = self._spawn(partial(self._handle_all, number))

    def _add_helper(self, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        with self._changed:
            self._helpers = [each for each in self._helpers if not each.ended.is_set()]
            self._helpers.append(self._spawn(work))

    async def _receive_all(self) -> None:
        failures = 0
        while not self._stopping.is_set():
            with self._changed:
                await self._changed.wait_for(lambda: len(self._busy) < self._concurrency, 0.1)
                idle = self._concurrency - len(self._busy)
            if idle == 0 or self._stopping.is_set():
                continue
            if self._link.websocket is None and failures:
                # A call would wait for the connection, and delay the end after `stop`.
                await self._stopping.wait(0.1)
                continue
            try:
                deliveries = await self._receive(min(idle, _RECEIPTS_MAX), _WAIT_SECONDS)
            except SynapError as error:
                await self._recover(error, failures)
                failures += 1
            else:
                failures = 0
                await self._hand_out(deliveries)

    async def _hand_out(self, deliveries: list[D]) -> None:
        if self._stopping.is_set():
            await self._settle_all("nack", deliveries, release=True)
            return
        now = time.monotonic()
        with self._changed:
            for delivery in deliveries:
                attempt = Attempt(delivery, now + self._lease_max, now + self._lease)
                self._busy.add(attempt)
                self._held.add(attempt)
                self._ready.put_nowait(attempt)

    async def _handle_all(self, runner: int) -> None:
        while (attempt := await self._ready.get()) is not None:
            try:
                await self._handle(attempt, runner)
            except SynapError as error:
                if not await self._is_cancelled(attempt, error.code):
                    log.warning("delivery %s of %s is not settled: %s", attempt.delivery.receipt, self._name, error)
            finally:
                with self._changed:
                    self._busy.discard(attempt)
                    if attempt.is_hung:
                        self._held.discard(attempt)
                        del self._runners[runner]
                    self._changed.notify_all()
            if attempt.is_hung:
                return

    async def _handle(self, attempt: Attempt[D], runner: int) -> None:
        with self._changed:
            if attempt not in self._held:
                return
            attempt.runner = runner
        result, failure = None, None
        if not attempt.is_lost:
            result, failure = await attempt.transactions.call(self._call_handler, attempt, attempt.cancellation)
        if isinstance(failure, Postpone) and "queue" in self._source:
            attempt.postponed, failure = failure, None
        elif attempt.postponed and attempt.transactions.has_returned:
            failure = None  # A postponement also holds after a failed transaction.
        if failure is not None and not attempt.cancellation.is_set():
            receipt = attempt.delivery.receipt
            log.error("the handler has failed on delivery %s of %s", receipt, self._name, exc_info=failure)
        with self._changed:
            attempt.runner = None
            if attempt not in self._held:
                return
            self._held.remove(attempt)
        if attempt.is_settled:
            return
        if attempt.is_lost:
            # The delivery of a cancelled job counts as in flight until it is settled.
            await self._settle_all("nack", [attempt.delivery], release=True)
        elif failure is not None:
            await self._fail(attempt.delivery, failure)
        elif attempt.postponed:
            await self._leases.nack(attempt.delivery, delay=attempt.postponed.delay or None, release=True)
        else:
            await self._complete(attempt.delivery, result)

    def _call_handler(self, attempt: Attempt[D]) -> Any:
        return self._handler(self._item_of(attempt))

    def _item_of(self, attempt: Attempt[D]) -> object:
        """What the handler receives."""
        return attempt.delivery

    async def _complete(self, delivery: D, result: object) -> None:
        await self._leases.ack(delivery)

    async def _fail(self, delivery: D, failure: BaseException) -> None:
        settle = self._leases.reject if isinstance(failure, PermanentFailure) else self._leases.nack
        await settle(delivery, error=f"{type(failure).__name__}: {failure}")

    async def _is_cancelled(self, attempt: Attempt[D], code: str) -> bool:
        """Whether the server has refused its receipt with this code because its job was cancelled."""
        return False

    async def _extend_leases(self) -> None:
        while not await self._ended.wait(self._lease / 3):
            with self._changed:
                self._replace_hung_handlers()
                valid = [each for each in self._held if not (each.is_settled or each.is_lost)]
            attempts = [each for each in valid if time.monotonic() < each.extend_until]
            deliveries = [each.delivery for each in attempts]
            refused = await self._settle_all("extend", deliveries, lease_ms=millis(self._lease))
            with self._changed:
                lost = [each for each in attempts if each.delivery.receipt in refused and each in self._held]
                for attempt in lost:
                    attempt.is_lost = True
                for attempt in attempts:
                    if attempt.delivery.receipt not in refused:
                        attempt.lease_ends = time.monotonic() + self._lease
            for attempt in lost:
                if not attempt.is_settled and not await self._is_cancelled(attempt, "LEASE_LOST"):
                    log.warning("delivery %s of %s has lost its lease", attempt.delivery.receipt, self._name)

    def _replace_hung_handlers(self) -> None:
        """A handler that has outlasted its last lease loses its place, because the message is delivered again."""
        now = time.monotonic()
        for attempt in list(self._busy):
            if attempt.runner is None or now < max(attempt.extend_until, attempt.lease_ends):
                continue
            if len(self._runners) >= self._concurrency + HUNG_HANDLERS_MAX:
                return
            log.warning("the handler of delivery %s of %s exceeds lease_max", attempt.delivery.receipt, self._name)
            attempt.is_hung = True
            self._runners[attempt.runner].cancel()
            self._add_runner()
            self._busy.remove(attempt)
            self._changed.notify_all()

    async def _settle_all(self, verb: str, deliveries: list[D], **named: object) -> set[str]:
        """Returns the receipts that the server has refused."""
        refused: set[str] = set()
        try:
            for start in range(0, len(deliveries), _RECEIPTS_MAX):
                receipts = [each.receipt for each in deliveries[start : start + _RECEIPTS_MAX]]
                refused.update(await self._leases._settle_all(verb, receipts, **self._source, **named))
        except SynapError as error:
            log.warning("the worker of %s cannot %s its deliveries: %s", self._name, verb, error)
        return refused
