"""Subscriptions, which continue after a lost connection."""

import itertools
import threading
import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from typing import Generic, TypeVar

from ._caller import Caller, warn_of_ignored
from ._calls import Call
from ._options import pause
from ._values import Fields, arguments
from .errors import IndeterminateError, InvalidRequestError, SynapError, UnavailableError, server_error

T = TypeVar("T")
BUFFER = 1024

_names = itertools.count(1)


@dataclass(frozen=True)
class Gap:
    """Events are missing at this place. Reload what was built from them."""

    reason: str
    """`removed` from the server, `dropped` for a slow subscriber, `disconnected` where the server keeps nothing, or
    `presence` if only joins and leaves are missing."""
    count: int | None = None
    """How many are missing, if that is known."""

    @staticmethod
    def _read(event: Fields) -> "Gap":
        if event.get("unknown"):
            return Gap("disconnected")
        if "dropped" in event:
            return Gap("dropped", event["dropped"])
        return Gap(event.get("reason", "removed"), event["to"] - event["from"] + 1 if "to" in event else None)


class Subscription(Generic[T]):
    """An iterator over events. At most `buffer` of them wait here; the server keeps the rest.

    Iteration blocks until there is an event, and stops after `close`. If the server ends the subscription, iteration
    raises its error after the last event.
    """

    def __init__(
        self, call: Caller, command: str, named: Fields, read: Callable[[Fields], T | None], buffer: int = BUFFER
    ) -> None:
        if buffer < 1:
            raise ValueError("buffer must be at least 1")
        self._link = link = call.link
        self._command, self._arguments, self._read, self._buffer = command, arguments(named), read, buffer
        self._changed = threading.Condition(link.lock)
        self._events: deque[Fields] = deque()
        self._name = ""
        self._is_open = self._ended = False
        self._credit = self._failures = 0
        self._after_cursor = 0
        """Changes since the last cursor. Only the last change of an operation has one."""
        self._repeats = 0
        """How many of them the server sends again after a lost connection."""
        self._error: SynapError | None = None
        self._opening: Call | None = None
        self._partitions: dict[str, str] = {}
        self.cursor: str | None = self._arguments.get("cursor")
        """The position after the last event that was taken. A later subscription can continue there."""
        call.checked(Call(command, self._arguments))
        try:
            # Connects, and fails as every call does if that is not possible.
            deadline = time.monotonic() + call.timeout
            if link.websocket is None:
                call("subscription.list")
            self._start(deadline)
        except BaseException:
            self.close()
            raise

    def _start(self, deadline: float) -> None:
        with self._changed:
            self._link.start()
            self._link.feeds[self] = None
            if self._link.websocket:
                self._open()
            if not self._changed.wait_for(lambda: self._opening or self._ended, deadline - time.monotonic()):
                raise self._link.overdue(self._command)
            if self._opening is None:
                raise self._error or InvalidRequestError("CLIENT_CLOSED", "the client is closed")
            warn_of_ignored(self._opening)

    def get(self, timeout: float | None = None) -> T | None:
        """Returns the next event; None if there is none within `timeout` seconds, or after `close`."""
        deadline = None if timeout is None else time.monotonic() + timeout
        with self._changed:
            while self._changed.wait_for(
                lambda: self._events or self._ended, None if deadline is None else deadline - time.monotonic()
            ):
                if not self._events:
                    if self._error:
                        raise self._error
                    break
                event = self._events.popleft()
                if not self._partitions:
                    self.cursor = event.get("cursor") or self.cursor
                self._add_credit()
                if (item := self._read(event)) is not None:
                    return item
        return None

    def close(self) -> None:
        """Ends the subscription and discards its events. Any thread can call it."""
        with self._changed:
            self._end(None)

    def __iter__(self) -> "Subscription[T]":
        return self

    def __next__(self) -> T:
        if (item := self.get()) is None:
            raise StopIteration
        return item

    def __enter__(self) -> "Subscription[T]":
        return self

    def __exit__(self, *failure: object) -> None:
        self.close()

    def _open(self, delay: float = 0) -> None:
        # Each opening has its own name, so that late events of an earlier one are not taken for its events.
        self._link.routes.pop(self._name, None)
        name = self._name = f"p{next(_names)}"
        self._link.routes[name] = self
        self._is_open = False
        self._credit = max(0, self._buffer - len(self._events))
        payload = {**self._arguments, "subscription": name, "credit": self._credit}
        call = Call(self._command, payload, on_done=lambda call: self._opened(name, call))
        call.due = delay and time.monotonic() + delay
        self._link.send(call)

    def _opened(self, name: str, call: Call) -> None:
        if name != self._name:
            if not call.error:
                self._tell("subscription.close", subscription=name)
        elif call.error:
            self._refused(call.error)
        else:
            self._is_open, self._failures = True, 0
            self._note_position(call.result)
            self._opening = self._opening or call
            self._add_credit()
            self._changed.notify_all()

    def _note_position(self, answer: Fields) -> None:
        places: list[Fields] = answer.get("partitions", [answer])
        if "partitions" in answer:
            self._partitions = {place["room"]: str(place["partition_id"]) for place in places}
        after_cursor = self._after_cursor
        for place in places:
            self._advance(place)
        if self.cursor is None:
            self.cursor = answer.get("cursor")
        recovered = all(place.get("recovered") is not False for place in places)
        self._repeats = self._after_cursor = after_cursor if recovered else 0
        if not recovered:
            self._report_gap("removed")
        elif self._opening and self._command == "pubsub.subscribe":
            self._report_gap("disconnected")
        elif self._opening and (self._arguments.get("presence") or self._arguments.get("watch")):
            self._report_gap("presence")

    def _report_gap(self, reason: str) -> None:
        gap = {"type": "gap", "reason": reason}
        if not self._events or self._events[-1] != gap:
            self._events.append(gap)

    def _advance(self, event: Fields) -> None:
        if cursor := event.get("cursor"):
            self._repeats = self._after_cursor = 0
            if self._partitions:
                partition = self._partitions[event["room"]]
                self._arguments["cursors"] = {**self._arguments.get("cursors", {}), partition: cursor}
            else:
                self._arguments["cursor"] = cursor

    def _receive(self, event: Fields) -> None:
        if event["type"] == "end":
            self._is_open = False
            self._refused(server_error(event["code"], event["error"]))
            return
        if event["type"] not in ("gap", "presence", "deleted"):
            self._credit -= len(event["messages"]) if event["type"] == "messages" else 1
        if event["type"] == "change" and not event.get("cursor"):
            if self._repeats:
                self._repeats -= 1
                self._add_credit()
                return
            self._after_cursor += 1
        self._advance(event)
        self._events.append(event)
        self._changed.notify()

    def _refused(self, error: SynapError) -> None:
        if self._opening and isinstance(error, UnavailableError | IndeterminateError):
            self._open(pause(self._failures, self._link.options.backoff))
            self._failures += 1
        else:
            self._end(error)

    def _add_credit(self) -> None:
        free = self._buffer - len(self._events) - self._credit
        if self._is_open and self._name in self._link.routes and 2 * free >= self._buffer:
            self._credit += free
            self._tell("subscription.credit", subscription=self._name, credit=free)

    def _tell(self, command: str, **named: object) -> None:
        # Calls repeats these while the server is busy. They fail only if the subscription has ended there.
        self._link.send(Call(command, named, on_done=lambda _: None))

    def _end(self, error: SynapError | None) -> None:
        if self._link.routes.pop(self._name, None) and self._is_open:
            self._tell("subscription.close", subscription=self._name)
        self._link.feeds.pop(self, None)
        if error is None:
            self._events.clear()
        self._name, self._is_open, self._ended, self._error = "", False, True, error
        self._changed.notify_all()

    def _forked(self) -> None:
        self._changed = threading.Condition(self._link.lock)
        self._events.clear()
        with self._changed:
            self._end(InvalidRequestError("CLIENT_CLOSED", "the subscription belongs to the parent process"))
