"""The state of a subscription, which continues after a lost connection."""

import itertools
import time
from abc import ABC, abstractmethod
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Generic, Protocol, TypeVar

from ._calls import Call, log
from ._options import Options, pause
from ._values import Fields, arguments
from ._websocket import WebSocket
from .errors import IndeterminateError, InvalidRequestError, SynapError, UnavailableError, server_error

T = TypeVar("T")
BUFFER = 1024

# These errors can end a subscription again just after it has opened, so only an event resets the backoff.
_EXHAUSTED = ("LIMIT_REACHED", "OVERLOADED", "DISK_FULL")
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


class FeedLink(Protocol):
    """What a feed needs of its link."""

    options: Options
    feeds: dict["Feed[Any]", None]
    routes: dict[str, "Feed[Any]"]
    websocket: WebSocket | None

    def start(self) -> None: ...
    def send(self, call: Call) -> None: ...
    def overdue(self, call: Call) -> SynapError: ...


class Feed(ABC, Generic[T]):
    """The buffer, credit and position of a subscription. No method waits; all need the lock of the link."""

    def __init__(
        self, link: FeedLink, command: str, named: Fields, read: Callable[[Fields], T | None], buffer: int
    ) -> None:
        if buffer < 1:
            raise ValueError("buffer must be at least 1")
        self._link = link
        self._command, self._arguments, self._read, self._buffer = command, arguments(named), read, buffer
        self._events: deque[Fields] = deque()
        self._name = ""
        self._is_open = self._ended = False
        self._is_limited = False
        """Whether a limit of the server has ended or refused it since it was last open."""
        self._credit = self._failures = 0
        self._after_cursor = 0
        """Changes since the last cursor. Only the last change of an operation has one."""
        self._repeats = 0
        """How many of them the server sends again after a lost connection."""
        self._error: SynapError | None = None
        self._outage: SynapError | None = None
        """Why it is being retried."""
        self._opening: Call | None = None
        self._has_partitions = False
        self.cursor: str | None = self._arguments.get("cursor")
        """The position after the last event that was taken. A later subscription can continue there."""
        self._request = Call(command, self._arguments)
        self._request.check_size(link.options.message_bytes_max)

    @abstractmethod
    def _notify(self) -> None:
        """Wakes those who wait for `_has_started` or `_has_news`."""

    @abstractmethod
    def _forget_waiters(self) -> None:
        """They belong to another process or event loop."""

    def _register(self) -> None:
        if not self._ended and self not in self._link.feeds:
            self._link.start()
            self._link.feeds[self] = None
            if self._link.websocket:
                self._open()

    def _has_started(self) -> bool:
        return self._opening is not None or self._ended

    def _check_started(self) -> None:
        if not self._has_started():
            raise self._outage or self._link.overdue(self._request)
        if self._opening is None:
            raise self._error or InvalidRequestError("CLIENT_CLOSED", "the subscription is closed")

    def _has_news(self) -> bool:
        return bool(self._events) or self._ended

    def _take(self) -> T | None:
        """Returns the next item, if there is one. After the last one it raises the error that has ended the feed."""
        while self._events:
            event = self._events.popleft()
            if not self._has_partitions:
                self.cursor = event.get("cursor") or self.cursor
            self._add_credit()
            if (item := self._read(event)) is not None:
                return item
        if self._error:
            raise self._error
        return None

    def _open(self, delay: float = 0) -> None:
        # Each opening has its own name, so that late events of an earlier one are not taken for its events.
        self._link.routes.pop(self._name, None)
        name = self._name = f"p{next(_names)}"
        self._link.routes[name] = self
        self._is_open = False
        self._credit = max(0, self._buffer - len(self._events))
        payload = {**self._arguments, "subscription": name, "credit": self._credit}
        call = Call(self._command, payload, on_done=lambda call: self._opened(name, call), transient=True)
        call.due = delay and time.monotonic() + delay
        self._link.send(call)

    def _opened(self, name: str, call: Call) -> None:
        if name != self._name:
            if not call.error:
                self._tell("subscription.close", subscription=name)
        elif call.error:
            self._refused(call.error)
        else:
            if not (self._outage and self._outage.code in _EXHAUSTED):
                self._failures = 0
            self._is_open, self._is_limited, self._outage = True, False, None
            self._note_position(call.result)
            self._opening = self._opening or call
            self._add_credit()
            self._notify()

    def _note_position(self, answer: Fields) -> None:
        places: list[Fields] = answer.get("partitions", [answer])
        self._has_partitions = "partitions" in answer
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
            if self._has_partitions:
                # A partition without a cursor was added after the subscription began, so all its events are due.
                self._arguments["from"] = "first"
                partition = event["room"].rpartition("/")[2]
                self._arguments["cursors"] = {**self._arguments.get("cursors", {}), partition: cursor}
            else:
                self._arguments["cursor"] = cursor

    def _receive(self, event: Fields) -> None:
        if event["type"] == "end":
            self._is_open = False
            self._refused(server_error(event["code"], event["error"]))
            return
        self._failures = 0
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
        self._notify()

    def _refused(self, error: SynapError) -> None:
        is_limit = error.code == "LIMIT_REACHED"
        is_temporary = is_limit or isinstance(error, UnavailableError | IndeterminateError)
        if (self._opening and is_temporary) or error.code == "HOOK_FAILED":
            self._outage = error
            if is_limit and not self._is_limited:
                log.warning("retrying %s: %s", self._command, error)
                self._is_limited = True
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
        self._link.send(Call(command, named, transient=True))

    def _end(self, error: SynapError | None) -> None:
        if self._link.routes.pop(self._name, None) and self._is_open:
            self._tell("subscription.close", subscription=self._name)
        self._link.feeds.pop(self, None)
        if error is None:
            self._events.clear()
        self._name, self._is_open, self._ended, self._error = "", False, True, error
        self._notify()

    def _orphan(self, reason: str) -> None:
        self._forget_waiters()
        self._events.clear()
        self._end(InvalidRequestError("CLIENT_CLOSED", f"the subscription belongs to {reason}"))
