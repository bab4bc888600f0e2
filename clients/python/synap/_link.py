"""The connection of a client, and the thread that keeps it."""

import http.client
import json
import logging
import os
import selectors
import socket
import threading
import weakref
from collections.abc import Callable
from contextlib import suppress
from typing import Literal, Protocol, TypeAlias

from ._calls import Call, Calls
from ._options import Endpoint, Options, pause
from ._values import Fields
from ._websocket import NoLeaderError, ProtocolError, RefusedError, TooLargeError, WebSocket, connect
from .errors import InvalidRequestError, SynapError, UnavailableError

State: TypeAlias = Literal["idle", "connecting", "connected", "reconnecting", "closed"]

log = logging.getLogger("synap")

_UNSENT_BYTES_MAX = 1 << 18
_CLOSE_SECONDS = 5.0
# Not epoll, whose state a forked process shares.
_Selector: type[selectors.BaseSelector] = getattr(selectors, "PollSelector", selectors.SelectSelector)


class Feed(Protocol):
    """What the link tells a subscription. It holds its lock meanwhile."""

    def _open(self) -> None: ...
    def _receive(self, event: Fields) -> None: ...
    def _end(self, error: SynapError | None) -> None: ...
    def _forked(self) -> None: ...


class Closeable(Protocol):
    def stop(self) -> None: ...
    def close(self) -> None: ...


class Link:
    """Only its own thread touches the socket, so an interrupted caller never leaves half a frame behind."""

    def __init__(self, options: Options) -> None:
        self.options = options
        self.listeners: list[Callable[[State], object]] = []
        self.state: State = "idle"
        self._reset()
        _links.add(self)

    def _reset(self) -> None:
        self.lock = threading.RLock()
        self._changed = threading.Condition(self.lock)
        self.calls = Calls(self._changed, self.options.backoff)
        self.feeds: dict[Feed, None] = {}
        self.routes: dict[str, Feed] = {}
        """The subscriptions of the present connection, by their names."""
        self.workers: set[Closeable] = set()
        self.websocket: WebSocket | None = None
        self._closing = False
        self._reason = "the first attempt to connect has not ended"
        self._thread: threading.Thread | None = None
        self._bell: tuple[socket.socket, ...] = ()
        self._rung = False
        self._answered = False

    def forked(self) -> None:
        """Starts afresh in a child process. The connection, the session and the subscriptions are the parent's."""
        for inherited in (*self._bell, *([self.websocket.socket] if self.websocket else [])):
            inherited.close()
        feeds = self.feeds
        self._reset()
        for feed in feeds:
            feed._forked()
        if self.state != "closed":
            self.state = "idle"

    def start(self) -> None:
        """Starts to connect, unless that has happened. Needs the lock."""
        if self._closing or self.state == "closed":
            raise InvalidRequestError("CLIENT_CLOSED", "the client is closed")
        if threading.current_thread() is self._thread:
            raise InvalidRequestError("WOULD_BLOCK", "a listener of the state must not call the client")
        if self._thread is None:
            self._bell = socket.socketpair()
            self._thread = threading.Thread(target=self._run, name="synap-link", daemon=True)
            self._thread.start()

    def submit(self, call: Call, timeout: float) -> None:
        with self.lock:
            if not self._changed.wait_for(lambda: self._closing or self.calls.has_room_for(call), timeout):
                raise UnavailableError("TOO_MANY_IN_FLIGHT", "too many calls wait for their answers")
            self.start()
            self.send(call)

    def send(self, call: Call) -> None:
        """Needs the lock."""
        self.calls.add(call)
        self._ring()

    def _ring(self) -> None:
        if self._bell and not self._rung:
            self._bell[1].send(b"!")
            self._rung = True

    def overdue(self, name: str, refusal: SynapError | None = None) -> SynapError:
        """Returns the error of a call whose time has passed."""
        if self.websocket is None:
            return UnavailableError("NOT_CONNECTED", self._reason)
        return refusal or UnavailableError("DEADLINE_PASSED", f"{name} got no answer in time")

    def close(self) -> None:
        with self.lock:
            workers = list(self.workers)
        for worker in workers:
            worker.stop()
        for worker in workers:
            worker.close()
        own_thread = threading.current_thread() is self._thread
        with self.lock:
            if self._closing or self.state == "closed":
                return
            self._closing = True
            try:
                if not own_thread:
                    self._changed.wait_for(self._is_settled, _CLOSE_SECONDS)
            finally:
                connected = self.websocket is not None
                self.state = "closed"
                for feed in list(self.feeds):
                    feed._end(None)
                self._fail_all(UnavailableError("CLIENT_CLOSED", "the client was closed"))
                self._changed.notify_all()
                self._ring()
        if self._thread and connected and not own_thread:
            self._thread.join(_CLOSE_SECONDS)
        self._tell("closed")

    def _is_settled(self) -> bool:
        return all(call.waits or call.on_done for call in self.calls.open.values())

    def _fail_all(self, error: SynapError) -> None:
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
                log.exception("a listener of the state has failed")

    def _run(self) -> None:
        self._enter("connecting")
        endpoints = self.options.endpoints
        index = failures = 0
        while self.state != "closed":
            endpoint = endpoints[index % len(endpoints)]
            websocket = self._connect(endpoint, first=failures == 0 and self.state == "connecting")
            if websocket and self._use(websocket, endpoint):
                failures = 0
            else:
                index += 1
                failures += 1
            rounds, rest = divmod(failures, len(endpoints))
            if rest == 0:
                with self.lock:
                    self._changed.wait_for(lambda: self.state == "closed", pause(rounds, self.options.backoff))
        with self.lock:
            for end in self._bell:
                end.close()
            self._bell = ()

    def _connect(self, endpoint: Endpoint, first: bool) -> WebSocket | None:
        try:
            return connect(endpoint, self.options.login(), self.options.connect_timeout)
        except Exception as failure:
            self._reason = f"cannot connect to {endpoint}: {failure}".strip()
            expected = isinstance(failure, OSError | http.client.HTTPException | SynapError)
            log.log(logging.WARNING if first else logging.DEBUG, "%s", self._reason, exc_info=not expected)
            if isinstance(failure, InvalidRequestError):
                # Waiting does not fix a wrong password. Subscriptions stay, because a later token can be valid.
                with self.lock:
                    self._fail_all(failure)
            return None

    def _use(self, websocket: WebSocket, endpoint: Endpoint) -> bool:
        """Uses a connection until it ends. Returns whether its server should be tried again first."""
        with self.lock:
            self.websocket = websocket
            self._answered = False
            for feed in self.feeds:
                feed._open()
        log.info("connected to %s", endpoint)
        self._enter("connected")
        failure = None
        try:
            self._exchange(websocket)
        except Exception as error:
            failure = error
            self._reason = f"the connection to {endpoint} is lost: {failure}"
            log.warning("%s", self._reason, exc_info=not isinstance(failure, OSError))
        with self.lock:
            websocket.close(failure.code if isinstance(failure, ProtocolError) else 1000)
            self.websocket = None
            self.routes.clear()
            if isinstance(failure, TooLargeError):
                self.calls.too_large(str(failure))
            elif isinstance(failure, RefusedError):
                self.calls.refused(str(failure))
            self.calls.connection_lost(self._reason)
        self._enter("reconnecting")
        unusable = isinstance(failure, NoLeaderError | ProtocolError | TimeoutError)
        return self._answered and isinstance(failure, OSError) and not unusable

    def _exchange(self, websocket: WebSocket) -> None:
        with _Selector() as selector:
            selector.register(self._bell[0], selectors.EVENT_READ)
            selector.register(websocket.socket, selectors.EVENT_READ)
            while self.state != "closed":
                with self.lock:
                    timeout = min(self.calls.release_due(), websocket.keep_alive(self.options.heartbeat))
                    # A call that is held back here can still time out without having been sent.
                    while len(websocket.unsent) < _UNSENT_BYTES_MAX and (message := self.calls.next_message()):
                        websocket.send(message)
                    more = len(websocket.unsent) >= _UNSENT_BYTES_MAX
                with suppress(BrokenPipeError, ConnectionResetError):  # Reading finds the last answers and the reason.
                    websocket.flush()
                writing = selectors.EVENT_WRITE if more or websocket.unsent else 0
                selector.modify(websocket.socket, selectors.EVENT_READ | writing)
                for ready, _ in selector.select(timeout):
                    if ready.fileobj is websocket.socket:
                        for text in websocket.receive():
                            self._dispatch(json.loads(text))
                    else:
                        with self.lock:
                            self._bell[0].recv(64)
                            self._rung = False

    def _dispatch(self, message: Fields) -> None:
        with self.lock:
            if "subscription" not in message:
                self._leave_if_useless(message)
                self._answered |= message["success"]
                self.calls.answered(message)
            elif feed := self.routes.get(message["subscription"]):
                feed._receive(message)

    def _leave_if_useless(self, answer: Fields) -> None:
        """Ends a connection that takes no writes, or with an expired token, if the next one can be better."""
        no_writes = answer["code"] in ("READ_ONLY", "NO_LEADER") and len(self.options.endpoints) > 1
        if no_writes or (answer["code"] == "UNAUTHENTICATED" and callable(self.options.token)):
            self.calls.take_back(answer)
            self._answered &= not no_writes
            raise ConnectionError(answer["error"])


_links: weakref.WeakSet[Link] = weakref.WeakSet()


def _after_fork() -> None:
    for link in _links:
        link.forked()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
