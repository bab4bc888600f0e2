"""The worker of a job type."""

import time
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Any

from .._calls import log
from .._job_names import direct_run_id, job_queue_of
from .._options import pause
from .._values import Duration, checked, millis
from ..errors import PermanentFailure, SynapError
from ._caller import AsyncCaller
from ._runtime import AsyncCancellation, AsyncFlag, AsyncHandler
from .queues import AsyncQueueWorker, Delivery
from .worker import Attempt

BACKOFF = (0.05, 1.0)
ENDED = ("completed", "dead", "cancelled", "unknown")
_WATCH_AFTER_SECONDS = 0.25
WAIT_SECONDS_MAX = 60.0
_LONG_WAITS_MAX = 500
_SHORT_WAIT_SECONDS = 1.0
_RESULT_REFUSED = ("BODY_TOO_LARGE", "INVALID_ARGUMENT", "VALUE_TOO_LARGE")


class AsyncJobWorker(AsyncQueueWorker):
    """Stores results, and tells a handler when its job is cancelled. A slow handler's job has a long poll for that."""

    def __init__(
        self,
        call: AsyncCaller,
        type: str,
        handler: AsyncHandler[Any],
        job_of: Callable[[Delivery, AsyncCancellation], object],
        returns_result: bool,
        concurrency: int,
        lease: Duration,
        lease_max: Duration,
        grace: Duration,
    ) -> None:
        self._call, self._type, self._job_of, self._returns_result = call, type, job_of, returns_result
        self._unwatched: dict[Attempt[Delivery], float] = {}
        """When the watch of each running handler begins. `_changed` guards it, and the next."""
        self._watched: dict[Attempt[Delivery], AsyncFlag] = {}
        """The flag that ends each watch."""
        super().__init__(call, job_queue_of(type), handler, concurrency, lease, lease_max, grace)

    def _item_of(self, attempt: Attempt[Delivery]) -> object:
        super()._item_of(attempt)
        return self._job_of(attempt.delivery, attempt.cancellation)

    async def _work(self) -> None:
        self._add_helper(self._watch_slow_jobs)
        try:
            await super()._work()
        finally:
            with self._changed:
                self._unwatched.clear()
                watched = list(self._watched)
            for attempt in watched:
                self._end_watch(attempt)

    async def _handle(self, attempt: Attempt[Delivery], runner: int) -> None:
        with self._changed:
            self._unwatched[attempt] = time.monotonic() + _WATCH_AFTER_SECONDS
        try:
            await super()._handle(attempt, runner)
        finally:
            self._end_watch(attempt)

    async def _complete(self, delivery: Delivery, result: object) -> None:
        if not self._returns_result:
            return await super()._complete(delivery, result)
        try:
            named = {"receipt": delivery.receipt, "result": checked(result, self._call.exact_values), "complete": True}
            await self._call("jobs.report", type=self._type, **named)
        except (SynapError, TypeError, ValueError) as error:
            if isinstance(error, SynapError) and error.code not in _RESULT_REFUSED:
                raise
            log.error("the result of delivery %s of %s cannot be stored: %s", delivery.receipt, self._name, error)
            await self._fail(delivery, PermanentFailure(f"the result cannot be stored: {error}"))

    async def _watch_slow_jobs(self) -> None:
        delay = _WATCH_AFTER_SECONDS
        while not await self._ended.wait(delay):
            with self._changed:
                now = time.monotonic()
                for attempt in [each for each, begins in self._unwatched.items() if begins <= now]:
                    del self._unwatched[attempt]
                    self._watched[attempt] = AsyncFlag()
                    self._add_helper(partial(self._watch, attempt, self._watched[attempt]))
                delay = min(self._unwatched.values(), default=now + _WATCH_AFTER_SECONDS) - now

    def _end_watch(self, attempt: Attempt[Delivery]) -> None:
        with self._changed:
            self._unwatched.pop(attempt, None)
            over = self._watched.pop(attempt, None)
        if over:
            over.set()
            with self._link.lock:
                self._link.calls.stop_waits()

    async def _watch(self, attempt: Attempt[Delivery], over: AsyncFlag) -> None:
        call, id, failures = replace(self._call, is_stopped=over.is_set), self._run_id(attempt), 0
        while not over.is_set():
            # With many open calls, the watches take turns at the long polls of the connection.
            wait = WAIT_SECONDS_MAX if len(self._link.calls.open) < _LONG_WAITS_MAX else _SHORT_WAIT_SECONDS
            sent = time.monotonic()
            try:
                run = await call.unless("JOB_NOT_FOUND", "jobs.get_run", id=id, wait_ms=millis(wait))
            except SynapError as error:
                # The worker reports an outage itself.
                log.debug("the worker of %s cannot watch the job %s: %s", self._name, id, error)
            else:
                if run and run["status"] == "cancelled":
                    self._abandon(attempt)
                if run is None or run["status"] in ENDED:
                    return
            failures = 0 if time.monotonic() - sent >= wait / 2 else failures + 1
            if failures:
                await over.wait(pause(failures, BACKOFF))

    async def _is_cancelled(self, attempt: Attempt[Delivery], code: str) -> bool:
        """A job that is purged, or whose type is deleted, leaves no run. That counts as a cancellation."""
        if code not in ("LEASE_LOST", "MESSAGE_NOT_FOUND"):
            return False
        try:
            run = await self._call.unless("JOB_NOT_FOUND", "jobs.get_run", id=self._run_id(attempt))
        except SynapError:
            return False  # The caller reports the refusal.
        if run is None or run["status"] == "cancelled":
            self._abandon(attempt)
        return attempt.cancellation.is_set()

    def _abandon(self, attempt: Attempt[Delivery]) -> None:
        """The handler keeps its place until it ends."""
        if not attempt.is_settled:
            attempt.is_lost = True
            attempt.cancellation.set()

    def _run_id(self, attempt: Attempt[Delivery]) -> str:
        """The job's own id can name another message: its successor, or a later job with its key."""
        return direct_run_id(self._type, attempt.delivery.message_id)
