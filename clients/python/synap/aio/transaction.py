"""Transactions."""

from .._builder import TransactionBuilder, explain, results_of
from .._values import Fields, Json
from ..errors import RejectedError, SynapError
from ..events import Event
from ._caller import AsyncCaller
from ._handler_transactions import AsyncOutcome
from ._ordered_worker import AsyncOffsetCommit, AsyncOrderedWorker
from .worker import AsyncLeaseWorker


class AsyncTransaction(TransactionBuilder):
    """Collects steps, and executes all of them or none. A `with` block commits at its end, unless it raises.

    The families have the methods of the client. These return at once, with a `Pending` result. One thread or task
    builds a transaction, and commits it once.
    """

    def __init__(self, call: AsyncCaller) -> None:
        super().__init__(call.exact_values, self._on_step)
        self._call = call
        self._offset: AsyncOffsetCommit | None = None
        self._outcome = AsyncOutcome()

    def commit_offset(self, event: Event) -> None:
        """In the handler of an ordered worker: commits the offset after its event, unless another member has."""
        self._steps.check_open()
        if self._offset:
            raise ValueError("a transaction commits the offset of one event")
        with self._call.link.lock:
            workers = [each for each in self._call.link.workers if isinstance(each, AsyncOrderedWorker)]
        self._offset = next(filter(None, (each._offset_commit(event, self._outcome) for each in workers)), None)
        if self._offset is None:
            raise RejectedError("STALE_GENERATION", f"no ordered worker of this client is handling {event.id}")

    async def commit(self) -> None:
        """Raises TransactionAbortedError if a condition does not hold, or the error of the step that has failed."""
        self._steps.check_open()
        self._steps.is_open = False
        self._outcome.is_sent = True
        try:
            results = await self._offset.run(self._send) if self._offset else await self._send([])
        except BaseException as error:
            self._fail(error)
            raise
        self._outcome.end(None)
        self._steps.complete(results)

    def _fail(self, error: BaseException) -> None:
        self._outcome.end(error)
        self._steps.fail(error)

    def _on_step(self, step: Fields) -> None:
        with self._call.link.lock:
            workers = [each for each in self._call.link.workers if isinstance(each, AsyncLeaseWorker)]
        for worker in workers:
            worker._on_step(step, self._outcome)

    async def _send(self, last_steps: list[Fields]) -> list[Json]:
        try:
            return results_of(await self._call.send("transaction.run", self._payload(last_steps)))
        except SynapError as error:
            explain(error)
            raise

    async def __aenter__(self) -> "AsyncTransaction":
        return self

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        if self._steps.is_open and error:
            self._fail(error)
        elif self._steps.is_open:
            await self.commit()
