# Generated from aio/_link.py by generate.py. Do not edit.
"""The connection of a client, and the task that keeps it."""

import http.client
import logging
import os
import threading
import time
import weakref
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any, Protocol

from ._calls import Call, Calls, log
from ._feed import Feed
from ._http import current_token
from ._options import Endpoint, Options, pause
from ._renewal import Renewal
from ._runtime import Condition, Flag, Task
from ._slots import Slots
from ._sockets import Pump, Stream
from ._sources import SOURCE
from ._values import Fields
from ._websocket import Handshake, NoLeaderError, ProtocolError, RefusedError, TooLargeError, WebSocket
from .aio._link import _CLOSE_SECONDS, _JOB_CALLERS_MAX, _decode
from .aio._link import State as State
from .errors import InvalidRequestError, SynapError, UnavailableError


class Closeable(Protocol):
    def stop(self) -> None: ...
    def close(self) -> None: ...


class Link:
    """Connects at the first call, and again when the connection is lost. `lock` guards its calls and feeds."""

    def __init__(self, options: Options) -> None:
        self.options = options
        self.listeners: list[Callable[[State], object]] = []
        self.state: State = "idle"
        self._reset()
        _links.add(self)

    def _reset(self) -> None:
        self.lock = threading.RLock()
        self._changed = Condition(self.lock)
        self._pump = Pump(self.lock)
        self.calls = Calls(self._calls_changed, self.options.backoff, self.options.message_bytes_max)
        self.renewal = Renewal(self.options, self.lock, self.send)
        self.job_callers = Slots(_JOB_CALLERS_MAX)
        """Those who wait for a job. They leave some of the 1,000 long polls to workers and other calls."""
        self.feeds: dict[Feed[Any], None] = {}
        self.routes: dict[str, Feed[Any]] = {}
        """The subscriptions of the present connection, by their names."""
        self.workers: set[Closeable] = set()
        self.websocket: WebSocket | None = None
        self._closing = self.state == "closed"
        self._reason = "the first connection attempt is pending"
        self._outage: SynapError | None = None
        self._task: Task | None = None
        self._answered = self._worker_stopped = False

    def start_afresh(self, former_owner: str) -> None:
        """The connection, the sessions and the subscriptions stay with their former owner."""
        self._pump.disown()
        feeds = self.feeds
        self._reset()
        with self.lock:
            for feed in feeds:
                feed._orphan(former_owner)
        if self.state != "closed":
            self.state = "idle"

    def start(self) -> None:
        """Starts to connect, unless that has happened. Needs the lock."""
        if self._closing:
            raise InvalidRequestError("CLIENT_CLOSED", "the client is closed")
        if self._task and self._task.is_current():
            raise InvalidRequestError("WOULD_BLOCK", "a state listener must not call the client")
        self.resume()

    def resume(self) -> None:
        """Needs the lock."""
        self._check_owner()
        if self._task is None and self.state != "closed":
            self._task = Task(self._run, "synap-link", self._task_ended)

    def _check_owner(self) -> None:
        while self._pump.has_lost_its_owner():
            self.start_afresh("an event loop that is closed")

    def _task_ended(self) -> None:
        """An event loop that shuts down cancels all tasks. The others can still make calls while they clean up."""
        with self.lock:
            self._task = None
            if self._closing or any(not (call.done or call.wait) for call in self.calls.open.values()):
                self.resume()
            else:
                self._enter("idle")

    def send(self, call: Call) -> None:
        """Needs the lock."""
        self.calls.add(call)

    def _calls_changed(self) -> None:
        self._pump.wake()
        if self._closing:
            self._changed.notify_all()

    def execute(self, calls: Sequence[Call], timeout: float) -> None:
        """Sends calls, and waits for their results. Raises the first error."""
        deadline = time.monotonic() + timeout
        all_done, left = Flag(), len(calls)

        def count(call: Call) -> None:
            nonlocal left
            left -= 1
            if left == 0 or call.error:
                all_done.set()

        try:
            with self.lock:
                self.start()
                for call in calls:
                    call.on_done = count
                    self.calls.add(call)
            if not all_done.wait(deadline - time.monotonic()):
                with self.lock:
                    for call in calls:
                        self.calls.withdraw(call, self.overdue(call))
            for call in calls:
                if call.error:
                    raise call.error
        except BaseException:
            with self.lock:
                for call in calls:
                    self.calls.abandon(call)
            raise

    def overdue(self, call: Call) -> SynapError:
        """Returns the error of a call whose time has passed."""
        if self.websocket is None:
            return UnavailableError("NOT_CONNECTED", self._reason)
        if self.calls.is_behind_window(call):
            return UnavailableError("TOO_MANY_IN_FLIGHT", "too many calls are in flight")
        return call.last_refusal or UnavailableError("DEADLINE_PASSED", f"{call.name} got no answer in time")

    def outage(self) -> SynapError | None:
        with self.lock:
            errors = (self._outage, self.renewal.outage, *(feed._outage for feed in self.feeds))
            return None if self.state in ("idle", "closed") else next(filter(None, errors), None)

    def renew_token(self, timeout: float) -> None:
        if not callable(self.options.token):
            raise ValueError("renew_token needs a function as the option token")
        with self.lock:
            self.start()
        self.renewal.renew(timeout)

    def worker_stopped(self) -> None:
        """Ends the worker's long poll before any later call is sent. It takes no lock, for signal handlers."""
        self._worker_stopped = True
        self._pump.wake_from_signal()

    def close(self) -> None:
        with self.lock:
            self._check_owner()
            workers = list(self.workers)
        for worker in workers:
            worker.stop()
        for worker in workers:
            worker.close()
        own_task = self._task is not None and self._task.is_current()
        with self._changed:
            if self._closing:
                return
            self._closing = True
            try:
                for call in [each for each in self.calls.open.values() if each.wait]:
                    self.calls.withdraw(call, UnavailableError("CLIENT_CLOSED", "the client was closed"))
                if not (own_task or self.calls.are_settled()):
                    self.resume()
                    self._changed.wait_for(self.calls.are_settled, _CLOSE_SECONDS)
            finally:
                task, connected = self._task, self.websocket is not None
                self.state = "closed"
                for feed in list(self.feeds):
                    feed._end(None)
                self._fail_all(UnavailableError("CLIENT_CLOSED", "the client was closed"))
                self._calls_changed()
        if task and not own_task and (connected or task.cancel()):
            task.ended.wait(_CLOSE_SECONDS)
        self._tell("closed")

    def _fail_all(self, error: SynapError) -> None:
        self.renewal.fail_requests(error)
        for call in list(self.calls.open.values()):
            self.calls.fail(call, type(error)(error.code, error.message, error.status))

    def _enter(self, state: State) -> None:
        with self.lock:
            if self.state in (state, "closed"):
                return
            self.state = state
        self._tell(state)

    def _tell(self, state: State) -> None:
        for listener in list(self.listeners):
            try:
                listener(state)
            except Exception:
                log.exception("a state listener has failed")

    def _run(self) -> None:
        self._enter("connecting")
        endpoints = self.options.endpoints
        index = failures = 0
        while self.state != "closed":
            endpoint = endpoints[index % len(endpoints)]
            connection = self._connect(endpoint, first=failures == 0 and self.state == "connecting")
            if connection and self._use(*connection, endpoint):
                failures = 0
            else:
                index += 1
                failures += 1
            rounds, rest = divmod(failures, len(endpoints))
            if rest == 0:
                with self._changed:
                    self._changed.wait_for(lambda: self.state == "closed", pause(rounds, self.options.backoff))

    def _connect(self, endpoint: Endpoint, first: bool) -> tuple[Stream, WebSocket, str | None] | None:
        timeout = self.options.connect_timeout
        try:
            token = current_token(self.options)
            handshake = Handshake(endpoint, self.options.login(token))
            stream = Stream.open(endpoint, timeout)
            try:
                return stream, stream.exchange(handshake.request, handshake.feed, timeout), token
            except BaseException:
                stream.close()
                raise
        except Exception as failure:
            self._reason = f"cannot connect to {endpoint}: {failure}".strip()
            self._outage = (
                failure if isinstance(failure, SynapError) else UnavailableError("NOT_CONNECTED", self._reason)
            )
            expected = isinstance(failure, OSError | http.client.HTTPException | SynapError)
            log.log(logging.WARNING if first else logging.DEBUG, "%s", self._reason, exc_info=not expected)
            if isinstance(failure, InvalidRequestError):
                # Waiting does not fix a wrong password. Subscriptions stay, because a later token can be valid.
                with self.lock:
                    self._fail_all(failure)
            return None

    def _use(self, stream: Stream, websocket: WebSocket, token: str | None, endpoint: Endpoint) -> bool:
        """Uses a connection until it ends. Returns whether its server should be tried again first."""
        with self.lock:
            self.websocket = websocket
            self._answered, self._outage = False, None
            self.renewal.connected(token)
            for feed in self.feeds:
                feed._open()
        log.info("connected to %s", endpoint)
        self._enter("connected")
        self._reason = f"the connection to {endpoint} was closed"
        failure = None
        try:
            outgoing, incoming = partial(self._outgoing, websocket), partial(self._incoming, websocket)
            self._pump.run(stream, websocket, outgoing, incoming)
        except Exception as error:
            failure = error
            self._reason = f"the connection to {endpoint} is lost: {failure}"
            log.warning("%s", self._reason, exc_info=not isinstance(failure, OSError))
        finally:
            with self.lock:
                stream.close(websocket.closing_frame(failure.code if isinstance(failure, ProtocolError) else 1000))
                self.websocket = None
                self._outage = UnavailableError("CONNECTION_LOST", self._reason)
                self.renewal.disconnected()
                self.routes.clear()
                if isinstance(failure, TooLargeError):
                    self.calls.too_large(str(failure))
                elif isinstance(failure, RefusedError):
                    self.calls.refused(str(failure))
                self.calls.connection_lost(self._reason)
        self._enter("reconnecting")
        unusable = isinstance(failure, NoLeaderError | ProtocolError | TimeoutError)
        return self._answered and isinstance(failure, OSError) and not unusable

    def _outgoing(self, websocket: WebSocket) -> float | None:
        with self.lock:
            if self.state == "closed":
                return None
            if self._worker_stopped:
                self._worker_stopped = False
                self.calls.stop_waits()
            next_heartbeat = websocket.keep_alive(self.options.heartbeat)
            self.calls.release_due()
            # A call that is held back here can still time out without having been sent.
            while not websocket.is_full and (message := self.calls.next_message()):
                websocket.send(message)
            return min(next_heartbeat, self.calls.seconds_until_due())

    def _incoming(self, websocket: WebSocket) -> None:
        for text in websocket.messages():
            message = _decode(text)
            with self.lock:
                if "subscription" not in message:
                    if message["success"]:
                        self._answered = True
                    else:
                        self._leave_if_useless(message)
                    self.calls.answered(message, text)
                elif feed := self.routes.get(message["subscription"]):
                    message[SOURCE] = text
                    feed._receive(message)

    def _leave_if_useless(self, answer: Fields) -> None:
        """Ends a connection that takes no writes, or with an expired token, if the next one can be better."""
        if answer["request_id"] is None:
            kind = TooLargeError if answer["code"] == "BODY_TOO_LARGE" else ConnectionError
            raise kind(f"the server cannot read a request: {answer['error']}")
        no_writes = answer["code"] in ("READ_ONLY", "NO_LEADER") and len(self.options.endpoints) > 1
        if no_writes or (answer["code"] == "UNAUTHENTICATED" and callable(self.options.token)):
            self.calls.take_back(answer)
            self._answered &= not no_writes
            raise ConnectionError(answer["error"])


_links: weakref.WeakSet[Link] = weakref.WeakSet()


def _after_fork() -> None:
    for link in _links:
        link.start_afresh("the parent process")


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
