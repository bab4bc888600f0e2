"""What the asyncio client waits and runs with. Its classes are confined to one event loop."""

import asyncio
import inspect
import time
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any, TypeAlias, TypeVar

from ..errors import UnavailableError

T = TypeVar("T")

AsyncHandler: TypeAlias = Callable[[T], Awaitable[object]]
AsyncTokenSource: TypeAlias = Callable[[], str | Awaitable[str]]
AsyncQueue = asyncio.Queue

ATTEMPT_MAX = 3600.0
"""The default time limit of an ordered worker's handler."""


def _wake(waiter: "asyncio.Future[None]") -> None:
    if not waiter.done():
        waiter.set_result(None)


class _Waiters:
    """Unlike `asyncio.wait_for`, a timeout here needs no task and never hides a cancellation."""

    def __init__(self) -> None:
        self._waiters: list[asyncio.Future[None]] = []

    def notify_all(self) -> None:
        for waiter in self._waiters:
            _wake(waiter)

    async def _wait(self, timeout: float | None) -> None:
        loop = asyncio.get_running_loop()
        waiter = loop.create_future()
        timer = None if timeout is None else loop.call_later(timeout, _wake, waiter)
        self._waiters.append(waiter)
        try:
            await waiter
        finally:
            self._waiters.remove(waiter)
            if timer:
                timer.cancel()


class AsyncCondition(_Waiters):
    """As `threading.Condition`. Within one event loop it needs no lock."""

    def __init__(self, lock: object = None) -> None:
        super().__init__()

    def __enter__(self) -> None:
        pass

    def __exit__(self, *failure: object) -> None:
        pass

    async def wait_for(self, predicate: Callable[[], object], timeout: float | None = None) -> bool:
        deadline = None if timeout is None else time.monotonic() + timeout
        while not predicate():
            left = None if deadline is None else deadline - time.monotonic()
            # It suspends at least once, so that a loop that polls does not starve the connection.
            await self._wait(left)
            if left is not None and left <= 0:
                return bool(predicate())
        return True


class AsyncFlag(_Waiters):
    """As `threading.Event`."""

    _is_set = False

    def set(self) -> None:
        self._is_set = True
        self.notify_all()

    def is_set(self) -> bool:
        return self._is_set

    async def wait(self, timeout: float | None = None) -> bool:
        if not self._is_set:
            await self._wait(timeout)
        return self._is_set


class AsyncCancellation(AsyncFlag):
    """Set when a job is cancelled. It cancels the task of the job's handler."""

    _task: "asyncio.Task[Any] | None" = None

    def set(self) -> None:
        if self._task and not self.is_set():
            self._task.cancel()
        super().set()


class AsyncTask:
    def __init__(
        self, work: Callable[[], Coroutine[Any, Any, None]], name: str, on_end: Callable[[], None] | None = None
    ) -> None:
        def end(task: "asyncio.Task[None]") -> None:
            self.ended.set()
            if on_end:
                on_end()

        self.ended = AsyncFlag()
        self._task = asyncio.get_running_loop().create_task(work(), name=name)
        self._task.add_done_callback(end)

    def is_current(self) -> bool:
        return asyncio.current_task() is self._task

    def cancel(self) -> bool:
        """Returns whether the task is going to end."""
        return self._task.cancel()


def check_handler(handler: Callable[..., object]) -> None:
    if not callable(handler):
        raise TypeError(f"a handler must be an async function, not {type(handler).__name__}")


async def sleep(seconds: float) -> None:
    await asyncio.sleep(seconds)


def nothing_to_await() -> Any:
    """The result of a method that serves both clients, and has no call to make."""
    done = asyncio.get_running_loop().create_future()
    done.set_result(None)
    return done


async def call_handler(
    handler: AsyncHandler[T], item: T, cancellation: AsyncCancellation | None = None
) -> tuple[object, BaseException | None]:
    """Returns the handler's result and failure. In a task of its own, its CancelledError differs from the caller's."""

    async def attempt() -> tuple[object, BaseException | None]:
        try:
            return await result if inspect.isawaitable(result := handler(item)) else result, None
        except (Exception, SystemExit) as failure:
            return None, failure

    task = asyncio.create_task(attempt())
    if cancellation:
        cancellation._task = task
    try:
        await asyncio.wait([task])
    except asyncio.CancelledError:
        task.cancel()
        await asyncio.wait([task])
        raise
    return (None, asyncio.CancelledError("the handler was cancelled")) if task.cancelled() else task.result()


async def call_token_source(source: AsyncTokenSource, timeout: float | None) -> str:
    """Cancels an async function after the timeout."""
    if isinstance(token := source(), str):
        return token
    if timeout is None:
        return await token
    call = asyncio.ensure_future(token)
    try:
        await asyncio.wait([call], timeout=timeout)
        if not call.done():
            raise UnavailableError("TOKEN_UNAVAILABLE", f"the token function has not returned within {timeout:g} s")
        if call.cancelled():
            raise UnavailableError("TOKEN_UNAVAILABLE", "the token function was cancelled")
        return call.result()
    finally:
        call.cancel()
