# Generated from aio/_handler_transactions.py by generate.py. Do not edit.
"""Makes the outcome of a handler call depend on the transactions that settle its item."""

from typing import Any

from ._runtime import Cancellation, Flag, Handler, call_handler, current_task
from ._values import T


class Outcome:
    """What a worker knows about a transaction."""

    def __init__(self) -> None:
        self.is_sent = False
        self.ended = Flag()
        self.error: BaseException | None = None
        self.task: object = None
        """The thread or task in which the error is raised."""

    def end(self, error: BaseException | None) -> None:
        self.error, self.task = error, current_task()
        self.ended.set()


class HandlerTransactions:
    """The transactions that have a step to settle the item of one handler call."""

    def __init__(self) -> None:
        self._outcomes: list[Outcome] = []
        self._handler_task: object = None

    def add(self, outcome: Outcome) -> None:
        self._outcomes.append(outcome)

    def call(
        self, handler: Handler[T], item: T, cancellation: Cancellation | None = None
    ) -> tuple[object, BaseException | None]:
        """As `call_handler`. After the handler has returned, it waits for the commits in flight."""

        def start(item: T) -> Any:
            self._handler_task = current_task()
            return handler(item)

        result, failure = call_handler(start, item, cancellation)
        return result, self._failure() if failure is None and self._outcomes else failure

    def _failure(self) -> BaseException | None:
        """An error that was raised in the handler's own thread or task is none, because the handler has caught it."""
        outcomes = self._outcomes.copy()
        started = [each for each in outcomes if each.is_sent or each.ended.is_set()]
        for each in started:
            each.ended.wait()
        if any(each.error is None for each in started):
            return None
        if outcomes[-1] not in started:
            return RuntimeError("the handler has returned without committing its transaction")
        return next((each.error for each in started if each.task is not self._handler_task), None)
