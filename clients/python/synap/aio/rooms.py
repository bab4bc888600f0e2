"""Rooms: append-only lists of events."""

from collections.abc import AsyncIterator, Iterable, Mapping
from dataclasses import dataclass, replace

from .._calls import warn
from .._feed import BUFFER, Gap
from .._values import Duration, Fields, Json, arguments, checked, millis, several
from ..events import Event, NewEvent, event_of
from ._caller import AsyncCaller
from .presence import Joined, Left, read_presence
from .subscription import AsyncSubscription


@dataclass(frozen=True)
class PublishedEvent:
    id: str
    offset: int


@dataclass(frozen=True)
class EventPage:
    events: list[Event]
    next_offset: int
    more: bool


class AsyncRooms:
    """The data of an event is a JSON value or bytes. `from_` is an offset, "first", "last", "next" or a time."""

    def __init__(self, call: AsyncCaller) -> None:
        self._call = call
        self._read = replace(call, reads_events=True)

    async def create(self, /, room: str, **settings: object) -> bool:
        """Creates a room and returns True, or changes its settings: `retention={"count": 1000}`."""
        return bool((await self._call("stream.get_or_create", room=room, **settings))["created"])

    async def delete(self, room: str, *, force: bool = False) -> None:
        """An internal room of the server needs `force`."""
        await self._call("stream.delete", room=room, force=force or None)

    async def info(self, room: str) -> Fields:
        return dict(await self._call("stream.info", room=room))

    async def publish(
        self,
        room: str,
        data: object,
        *,
        type: str | None = None,
        key: str | None = None,
        headers: Mapping[str, str] | None = None,
        metadata: Mapping[str, str] | None = None,
        caused_by: Event | None = None,
    ) -> PublishedEvent:
        return (await self.publish_all(room, [NewEvent(data, type, key, headers, metadata, caused_by)]))[0]

    async def publish_all(self, room: str, events: Iterable[NewEvent]) -> list[PublishedEvent]:
        """Appends all events or none."""
        several("events", events)
        listed = [event._fields(self._call.exact_values) for event in events]
        answers = (await self._call("stream.mpublish", room=room, events=listed))["events"] if listed else []
        return [PublishedEvent(answer["id"], answer["offset"]) for answer in answers]

    async def get(self, room: str, offset: int) -> Event:
        return event_of(Event, await self._read("stream.get", room=room, offset=offset))

    async def read(
        self, room: str, from_: int | str = "first", *, limit: int | None = None, wait: Duration = 0
    ) -> EventPage:
        """Returns a page of events, and waits up to `wait` seconds for the first."""
        page = await self._read("stream.read", room=room, from_=str(from_), limit=limit, wait_ms=millis(wait))
        events = [event_of(Event, each) for each in page["data"]]
        return EventPage(events, page["metadata"]["next_offset"], page["metadata"]["more"])

    async def correlated(self, correlation_id: str) -> AsyncIterator[Event]:
        """Yields the events with this correlation id, from all rooms."""
        async for each in self._read.pages("stream.correlated", correlation_id=correlation_id):
            yield event_of(Event, each)

    async def descendants(self, event_id: str) -> AsyncIterator[Event]:
        """Yields the events that this one has caused, directly or indirectly."""
        async for each in self._read.pages("stream.descendants", id=event_id):
            yield event_of(Event, each)

    def follow(
        self,
        room: str,
        from_: int | str = "next",
        *,
        cursor: str | None = None,
        create: bool = False,
        presence: bool = False,
        member: str | None = None,
        info: Json = None,
        buffer: int = BUFFER,
    ) -> AsyncSubscription[Event | Gap | Joined | Left]:
        """Subscribes to a room. Each event arrives once and in order, also after a lost connection.

        With `presence`, joins and leaves arrive too. With `member`, the client also joins.
        """
        if member is not None:
            checked(info, self._call.exact_values)
        if info is not None and member is None:
            warn("follow ignores info without member")
        present = presence if member is None else arguments({"member": member, "info": info})
        start = {"cursor": cursor} if cursor else {"from": str(from_)}
        named = {"room": room, **start, "create": create, "presence": present or None}
        return AsyncSubscription(self._call, "stream.subscribe", named, read_event, buffer)


def read_event(event: Fields) -> Event | Gap | Joined | Left | None:
    return event_of(Event, event) if event["type"] == "event" else read_presence(event)
