"""Makes the outcome of a handler call depend on the transactions that settle its item."""

from typing import Any

from .._values import T
from ._runtime import AsyncCancellation, AsyncFlag, AsyncHandler, call_handler, current_task


class AsyncOutcome:
    """What a worker knows about a transaction."""

    def __init__(self) -> None:
        self.is_sent = False
        self.ended = AsyncFlag()
        self.error: BaseException | None = None
        self.task: object = None
        """The thread or task in which the error is raised."""

    def end(self, error: BaseException | None) -> None:
        self.error, self.task = error, current_task()
        self.ended.set()


class AsyncHandlerTransactions:
    """The transactions that have a step to settle the item of one handler call."""

    def __init__(self) -> None:
        self._outcomes: list[AsyncOutcome] = []
        self._handler_task: object = None

    def add(self, outcome: AsyncOutcome) -> None:
        self._outcomes.append(outcome)

    async def call(
        self, handler: AsyncHandler[T], item: T, cancellation: AsyncCancellation | None = None
    ) -> tuple[object, BaseException | None]:
        """As `call_handler`. After the handler has returned, it waits for the commits in flight."""

        def start(item: T) -> Any:
            self._handler_task = current_task()
            return handler(item)

        result, failure = await call_handler(start, item, cancellation)
        return result, await self._failure() if failure is None and self._outcomes else failure

    async def _failure(self) -> BaseException | None:
        """An error that was raised in the handler's own thread or task is none, because the handler has caught it."""
        outcomes = self._outcomes.copy()
        started = [each for each in outcomes if each.is_sent or each.ended.is_set()]
        for each in started:
            await each.ended.wait()
        if any(each.error is None for each in started):
            return None
        if outcomes[-1] not in started:
            return RuntimeError("the handler has returned without committing its transaction")
        return next((each.error for each in started if each.task is not self._handler_task), None)
