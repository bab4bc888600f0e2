# Generated from aio/_handler_transactions.py by generate.py. Do not edit.
"""Makes the outcome of a handler call depend on the transactions that settle its item."""

from ._runtime import Cancellation, Flag, Handler, call_handler
from ._values import T


class Outcome:
    """What a worker knows about a transaction."""

    def __init__(self) -> None:
        self.is_sent = False
        self.ended = Flag()
        self.error: BaseException | None = None

    def end(self, error: BaseException | None) -> None:
        self.error = error
        self.ended.set()


class HandlerTransactions:
    """The transactions that have a step to settle the item of one handler call."""

    def __init__(self) -> None:
        self._outcomes: list[Outcome] = []
        self.has_returned = False
        """Whether the handler has ended without an exception."""

    def add(self, outcome: Outcome) -> None:
        self._outcomes.append(outcome)

    def call(
        self, handler: Handler[T], item: T, cancellation: Cancellation | None = None
    ) -> tuple[object, BaseException | None]:
        """As `call_handler`. After the handler has returned, it waits for the commits in flight."""
        result, failure = call_handler(handler, item, cancellation)
        self.has_returned = failure is None
        return result, self._failure() if failure is None and self._outcomes else failure

    def _failure(self) -> BaseException | None:
        """The attempt fails unless a transaction is committed, even if the handler has caught their errors."""
        outcomes = self._outcomes.copy()
        started = [each for each in outcomes if each.is_sent or each.ended.is_set()]
        for each in started:
            each.ended.wait()
        if any(each.error is None for each in started):
            return None
        if outcomes[-1] not in started:
            return RuntimeError("the handler has returned without committing its transaction")
        return outcomes[-1].error
