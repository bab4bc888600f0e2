# Generated from aio/_renewal.py by generate.py. Do not edit.
"""Logs in again on the open connection, before the token expires and on demand."""

import logging
import threading
from collections.abc import Callable
from functools import partial

from ._calls import Call, log
from ._http import current_token
from ._options import RENEWAL_SECONDS_MIN, Options, pause, renewal_delay
from ._runtime import Condition, Task
from .errors import SynapError, UnavailableError


class Renewal:
    """Each connection has its own task, so a slow token function delays no call. The link's lock guards the state."""

    def __init__(self, options: Options, lock: "threading.RLock", send: Callable[[Call], None]) -> None:
        self._options, self._send = options, send
        self._changed = Condition(lock)
        self._task: Task | None = None
        self._connection = 0
        """Counts the lost connections. A task ends when it changes."""
        self._requested = self._served = 0
        """How many renewals the application has requested, and how many before the last finished attempt began."""
        self._outcome: SynapError | None = None
        self.outage: SynapError | None = None

    def connected(self, token: str | None) -> None:
        """Needs the lock."""
        if callable(self._options.token):
            self._task = Task(partial(self._run, self._connection, renewal_delay(token or "")), "synap-token")

    def disconnected(self) -> None:
        """Needs the lock."""
        self._connection += 1
        self._changed.notify_all()
        if self._task:
            self._task.cancel()
        self._task = self.outage = None

    def fail_requests(self, error: SynapError) -> None:
        """Needs the lock."""
        self._served, self._outcome = self._requested, error
        self._changed.notify_all()

    def renew(self, timeout: float) -> None:
        with self._changed:
            request = self._requested = self._requested + 1
            self._changed.notify_all()
            if not self._changed.wait_for(lambda: self._served >= request, timeout):
                raise UnavailableError("DEADLINE_PASSED", "the token was not renewed in time")
            if error := self._outcome:
                raise type(error)(error.code, error.message) from error.__cause__

    def _run(self, connection: int, delay: float | None) -> None:
        failures = expired = 0
        while True:
            with self._changed:
                self._changed.wait_for(lambda: self._connection != connection or self._requested > self._served, delay)
                if self._connection != connection:
                    return
                requested = self._requested
            try:
                delay, error, failures = self._log_in(connection), None, 0
                # The server accepts an expired token during its leeway, and a cache can keep returning it.
                expired = expired + 1 if delay == RENEWAL_SECONDS_MIN else 0
                if expired:
                    delay = max(RENEWAL_SECONDS_MIN, pause(expired - 1, self._options.backoff))
            except SynapError as failure:
                # The former token stays in effect, so even a refusal is retried.
                delay, error, failures = pause(failures, self._options.backoff), failure, failures + 1
            with self._changed:
                if self._connection != connection:
                    return
                self._served, self._outcome, self.outage = requested, error, error
                self._changed.notify_all()
            if error:
                log.log(logging.WARNING if failures == 1 else logging.DEBUG, "retrying the token renewal: %s", error)

    def _log_in(self, connection: int) -> float | None:
        """Returns the seconds until the next renewal."""
        try:
            token = current_token(self._options) or ""
            token = token.strip()
            call = Call("connection.auth", {"token": token}, None, lambda _: self._changed.notify_all(), transient=True)
        except Exception as failure:
            raise UnavailableError("TOKEN_UNAVAILABLE", f"no token: {failure!r}") from failure
        call.check_size(self._options.message_bytes_max)
        with self._changed:
            if self._connection == connection:
                self._send(call)
            self._changed.wait_for(lambda: call.done or self._connection != connection)
        if call.error:
            raise call.error
        return renewal_delay(token, call.result.get("expires_in")) if call.done else None
