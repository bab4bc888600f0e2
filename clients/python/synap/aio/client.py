"""The client."""

import copy
import ssl
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace

from .._calls import warn
from .._feed import BUFFER
from .._options import Endpoint, Options
from .._sources import SOURCE
from .._values import Duration, Fields, Json, arguments, millis, seconds
from ..codec import TEXT
from ..errors import SynapError
from . import _http
from ._caller import AsyncCaller
from ._link import AsyncLink, State
from ._runtime import AsyncTokenSource
from .groups import AsyncGroups
from .hashes import AsyncHashes
from .jobs import AsyncJobs
from .kv import AsyncKv, AsyncLimits
from .lists import AsyncLists
from .logs import AsyncLogs
from .presence import AsyncPresence
from .pubsub import AsyncPubSub
from .queues import AsyncQueues
from .rooms import AsyncRooms
from .sets import AsyncSets
from .sorted_sets import AsyncSortedSets
from .subscription import AsyncSubscription
from .topics import AsyncTopics
from .transaction import AsyncTransaction


class AsyncSynap:
    """A client of a server or a cluster. It connects at its first call, and again when the connection is lost.

    A program needs one, and a forked process gets its own connection. A duration is seconds or a timedelta. All
    threads can share the blocking client, and all tasks of one event loop the asyncio client.
    """

    def __init__(
        self,
        url: str | Sequence[str] = "http://127.0.0.1:15500",
        *,
        token: str | AsyncTokenSource | None = None,
        user: str | None = None,
        password: str | None = None,
        ssl_context: ssl.SSLContext | None = None,
        timeout: Duration = 10,
        connect_timeout: Duration = 5,
        heartbeat: Duration = 5,
        backoff: tuple[Duration, Duration] = (0.05, 5),
        message_bytes_max: int = 4_000_000,
        exact_values: bool = False,
    ) -> None:
        endpoints = [Endpoint.parse(each, ssl_context) for each in ([url] if isinstance(url, str) else url)]
        if not endpoints:
            raise ValueError("the list of URLs is empty")
        if (user is None) != (password is None) or (token is not None and user is not None):
            raise ValueError("a client needs either a token, or both user and password")
        connect_timeout, heartbeat = seconds(connect_timeout), seconds(heartbeat)
        pauses = seconds(backoff[0]), seconds(backoff[1])
        if min(connect_timeout, heartbeat, *pauses) <= 0:
            raise ValueError("connect_timeout, heartbeat and backoff must be above 0")
        options = Options(endpoints, token, user, password, connect_timeout, heartbeat, pauses, message_bytes_max)
        self._use(AsyncCaller(AsyncLink(options), seconds(timeout), exact_values=exact_values))

    def _use(self, call: AsyncCaller) -> "AsyncSynap":
        self._call = call
        self.kv = AsyncKv(call)
        self.hashes = AsyncHashes(call, TEXT)
        self.lists = AsyncLists(call, TEXT)
        self.sets = AsyncSets(call, TEXT)
        self.sorted_sets = AsyncSortedSets(call, TEXT)
        self.limits = AsyncLimits(call)
        self.queues = AsyncQueues(call)
        self.jobs = AsyncJobs(call)
        self.rooms = AsyncRooms(call)
        self.topics = AsyncTopics(call)
        self.groups = AsyncGroups(call)
        self.pubsub = AsyncPubSub(call)
        self.presence = AsyncPresence(call)
        self.logs = AsyncLogs(call)
        return self

    def within(self, timeout: Duration) -> "AsyncSynap":
        """Returns the same client with another timeout."""
        return copy.copy(self)._use(replace(self._call, timeout=seconds(timeout)))

    def durable(
        self, *, disk: bool = True, replicas: int | None = None, timeout: Duration | None = None
    ) -> "AsyncSynap":
        """Returns the same client whose writes wait for the disk, and up to `timeout` for replicas."""
        if timeout is not None and not replicas:
            warn("durable ignores timeout without replicas")
        named = {"durability": "fsync" if disk else None, "replicas": replicas, "replicas_timeout_ms": millis(timeout)}
        return copy.copy(self)._use(replace(self._call, envelope=arguments(named)))

    def transaction(self) -> AsyncTransaction:
        """Starts to collect the steps of a transaction, which the server executes all or not at all."""
        return AsyncTransaction(self._call)

    async def command(self, name: str, /, **args: object) -> Json:
        """Executes any command of the server. `from_` stands for `from`; an argument that is None is left out."""
        return await self._call(name, **args)

    def subscribe(self, command: str, /, *, buffer: int = BUFFER, **args: object) -> AsyncSubscription[Fields]:
        """Starts any subscription of the WebSocket protocol. Its events are dictionaries, as the server sends them."""
        return AsyncSubscription(self._call, command, args, _as_sent, buffer)

    async def http(
        self,
        method: str,
        path: str,
        *,
        query: Mapping[str, object] | None = None,
        body: object = None,
        headers: Mapping[str, str] | None = None,
    ) -> Json:
        """Sends one HTTP request. `body` and the answer are bytes or JSON values. It is never repeated."""
        return await _http.request(
            self._call.link.options, self._call.timeout, method, path, query or {}, body, headers or {}
        )

    async def connect(self) -> None:
        """Waits for a connection, to find a wrong address or password when the program starts."""
        await self._call("subscription.list")

    async def renew_token(self) -> None:
        """Calls the token function, and logs in with its result on the open connection. Later calls have its grants."""
        await self._call.link.renew_token(self._call.timeout)

    @property
    def outage(self) -> SynapError | None:
        """The failure that the client is retrying: of its connection, a token renewal or a subscription."""
        return self._call.link.outage()

    @property
    def state(self) -> State:
        return self._call.link.state

    def on_state(self, listener: Callable[[State], object]) -> Callable[[], None]:
        """Reports each change of `state`, to a listener that must not block. Returns a function that ends this."""
        listeners = self._call.link.listeners
        listeners.append(listener)

        def remove() -> None:
            with suppress(ValueError):
                listeners.remove(listener)

        return remove

    async def close(self) -> None:
        """Closes the workers, waits up to five seconds for calls, and ends the subscriptions and the connection."""
        await self._call.link.close()

    async def __aenter__(self) -> "AsyncSynap":
        return self

    async def __aexit__(self, *failure: object) -> None:
        await self.close()


def _as_sent(event: Fields) -> Fields:
    event.pop(SOURCE, None)
    return event
