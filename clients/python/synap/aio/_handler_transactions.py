"""Makes the outcome of a handler call depend on the transactions that settle its item."""

from .._values import T
from ._runtime import AsyncCancellation, AsyncFlag, AsyncHandler, call_handler


class AsyncOutcome:
    """What a worker knows about a transaction."""

    def __init__(self) -> None:
        self.is_sent = False
        self.ended = AsyncFlag()
        self.error: BaseException | None = None

    def end(self, error: BaseException | None) -> None:
        self.error = error
        self.ended.set()


class AsyncHandlerTransactions:
    """The transactions that have a step to settle the item of one handler call."""

    def __init__(self) -> None:
        self._outcomes: list[AsyncOutcome] = []
        self.has_returned = False
        """Whether the handler has ended without an exception."""

    def add(self, outcome: AsyncOutcome) -> None:
        self._outcomes.append(outcome)

    async def call(
        self, handler: AsyncHandler[T], item: T, cancellation: AsyncCancellation | None = None
    ) -> tuple[object, BaseException | None]:
        """As `call_handler`. After the handler has returned, it waits for the commits in flight."""
        result, failure = await call_handler(handler, item, cancellation)
        self.has_returned = failure is None
        return result, await self._failure() if failure is None and self._outcomes else failure

    async def _failure(self) -> BaseException | None:
        """The attempt fails unless a transaction is committed, even if the handler has caught their errors."""
        outcomes = self._outcomes.copy()
        started = [each for each in outcomes if each.is_sent or each.ended.is_set()]
        for each in started:
            await each.ended.wait()
        if any(each.error is None for each in started):
            return None
        if outcomes[-1] not in started:
            return RuntimeError("the handler has returned without committing its transaction")
        return outcomes[-1].error
