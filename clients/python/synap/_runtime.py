"""What the blocking client waits and runs with: threads. `aio._runtime` has the same names for asyncio."""

import asyncio
import inspect
import math
import queue
import threading
import time
from collections.abc import Awaitable, Callable
from concurrent.futures import Future
from contextlib import suppress
from contextvars import copy_context
from typing import Any, TypeAlias, TypeVar

from .errors import UnavailableError

T = TypeVar("T")

Handler: TypeAlias = Callable[[T], object]
TokenSource: TypeAlias = Callable[[], str]
Flag = threading.Event
Cancellation = threading.Event
Queue = queue.SimpleQueue

ATTEMPT_MAX = math.inf
"""An ordered worker's handler has no time limit by default: its thread would run concurrently with the retry."""


class Condition(threading.Condition):
    """Coroutines can wait for it too."""

    def __init__(self, lock: "threading.RLock | None" = None) -> None:
        super().__init__(lock)
        self._events: dict[asyncio.Event, asyncio.AbstractEventLoop] = {}

    def notify_all(self) -> None:
        super().notify_all()
        while self._events:
            event, loop = self._events.popitem()
            with suppress(RuntimeError):  # The loop is closed.
                loop.call_soon_threadsafe(event.set)

    async def wait_in_loop(self, predicate: Callable[[], object]) -> None:
        """Returns if `predicate` holds, or at the next notification. The caller must not hold the lock."""
        event = asyncio.Event()
        with self:
            if predicate():
                return
            self._events[event] = asyncio.get_running_loop()
        try:
            await event.wait()
        finally:
            with self:
                self._events.pop(event, None)


class Task:
    """A daemon thread."""

    def __init__(self, work: Callable[[], None], name: str, on_end: Callable[[], None] | None = None) -> None:
        def run() -> None:
            try:
                work()
            finally:
                self.ended.set()
                if on_end:
                    on_end()

        self.ended = Flag()
        self._thread = threading.Thread(target=run, name=name, daemon=True)
        self._thread.start()

    def is_current(self) -> bool:
        return threading.current_thread() is self._thread

    def cancel(self) -> bool:
        """Returns False: Python cannot interrupt a thread."""
        return False


def check_handler(handler: Callable[..., object]) -> None:
    if inspect.iscoroutinefunction(handler):
        raise TypeError("an async handler needs a worker of AsyncSynap")


def sleep(seconds: float) -> None:
    time.sleep(seconds)


def nothing_to_await() -> Any:
    return None


def call_handler(
    handler: Handler[T], item: T, cancellation: threading.Event | None = None
) -> tuple[object, BaseException | None]:
    """Returns the handler's result and failure. The handler has to check `cancellation` itself."""
    try:
        result = handler(item)
    except BaseException as failure:  # Also SystemExit, which would end only this thread, and silently.
        return None, failure
    if inspect.iscoroutine(result):
        result.close()
        return None, TypeError("the handler has returned a coroutine, which nothing awaits")
    return result, None


_OVERDUE_CALLS_MAX = 64
_overdue_calls: "dict[Future[object], object]" = {}
"""The token function of each call that has timed out and still has a thread."""


def call_token_source(source: Callable[[], str | Awaitable[str]], timeout: float | None) -> str:
    """Without a timeout, it runs on the caller's thread."""
    token = source() if timeout is None else _call_with_timeout(source, timeout)
    if not isinstance(token, str):
        raise TypeError(f"the token must be a str, not {type(token).__name__}")
    return token


def _call_with_timeout(source: Callable[[], object], timeout: float) -> object:
    """Calls it on another thread, with the caller's context variables. That thread is abandoned after the timeout."""
    if list(_overdue_calls.copy().values()).count(source) >= _OVERDUE_CALLS_MAX:
        raise UnavailableError("TOKEN_UNAVAILABLE", f"{_OVERDUE_CALLS_MAX} calls of the token function hang")
    result: Future[object] = Future()
    context = copy_context()

    def call() -> None:
        try:
            result.set_result(context.run(source))
        except BaseException as failure:
            result.set_exception(failure)

    if not Task(call, "synap-token-function").ended.wait(timeout):
        _overdue_calls[result] = source
        result.add_done_callback(_overdue_calls.pop)
        raise UnavailableError("TOKEN_UNAVAILABLE", f"the token function has not returned within {timeout:g} s")
    return result.result()
