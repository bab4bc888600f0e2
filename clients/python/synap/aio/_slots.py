"""A semaphore with a timeout, for both clients."""

import threading
from collections import OrderedDict

from ._runtime import AsyncFlag


class AsyncSlots:
    """Hands out its slots in the order of the requests. A waiter stays at most until its timeout."""

    def __init__(self, count: int) -> None:
        self._lock = threading.Lock()
        self._free = count
        self._waiters: OrderedDict[AsyncFlag, None] = OrderedDict()

    async def acquire(self, timeout: float) -> bool:
        with self._lock:
            if self._free:
                self._free -= 1
                return True
            self._waiters[turn := AsyncFlag()] = None
        try:
            await turn.wait(min(timeout, threading.TIMEOUT_MAX))
        except BaseException:
            if self._leave(turn):
                self.release()
            raise
        return self._leave(turn)

    def release(self) -> None:
        with self._lock:
            if self._waiters:
                self._waiters.popitem(last=False)[0].set()
            else:
                self._free += 1

    def _leave(self, turn: AsyncFlag) -> bool:
        """Returns whether the waiter has got a slot."""
        with self._lock:
            self._waiters.pop(turn, None)
            return turn.is_set()
