# Generated from aio/rooms.py by generate.py. Do not edit.
"""Rooms: append-only lists of events."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace

from ._caller import Caller
from ._calls import warn
from ._feed import BUFFER, Gap
from ._values import Duration, Fields, Json, arguments, checked, millis, several
from .aio.rooms import EventPage as EventPage
from .aio.rooms import PublishedEvent as PublishedEvent
from .aio.rooms import read_event as read_event
from .events import Event, NewEvent, event_of
from .presence import Joined, Left
from .subscription import Subscription


class Rooms:
    """The data of an event is a JSON value or bytes. `from_` is an offset, "first", "last", "next" or a time."""

    def __init__(self, call: Caller) -> None:
        self._call = call
        self._read = replace(call, reads_events=True)

    def create(self, /, room: str, **settings: object) -> bool:
        """Creates a room and returns True, or changes its settings: `retention={"count": 1000}`."""
        return bool(self._call("stream.get_or_create", room=room, **settings)["created"])

    def delete(self, room: str, *, force: bool = False) -> None:
        """An internal room of the server needs `force`."""
        self._call("stream.delete", room=room, force=force or None)

    def info(self, room: str) -> Fields:
        return dict(self._call("stream.info", room=room))

    def publish(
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
        return self.publish_all(room, [NewEvent(data, type, key, headers, metadata, caused_by)])[0]

    def publish_all(self, room: str, events: Iterable[NewEvent]) -> list[PublishedEvent]:
        """Appends all events or none."""
        several("events", events)
        listed = [event._fields(self._call.exact_values) for event in events]
        answers = self._call("stream.mpublish", room=room, events=listed)["events"] if listed else []
        return [PublishedEvent(answer["id"], answer["offset"]) for answer in answers]

    def get(self, room: str, offset: int) -> Event:
        return event_of(Event, self._read("stream.get", room=room, offset=offset))

    def read(self, room: str, from_: int | str = "first", *, limit: int | None = None, wait: Duration = 0) -> EventPage:
        """Returns a page of events, and waits up to `wait` seconds for the first."""
        page = self._read("stream.read", room=room, from_=str(from_), limit=limit, wait_ms=millis(wait))
        events = [event_of(Event, each) for each in page["data"]]
        return EventPage(events, page["metadata"]["next_offset"], page["metadata"]["more"])

    def correlated(self, correlation_id: str) -> Iterator[Event]:
        """Yields the events with this correlation id, from all rooms."""
        for each in self._read.pages("stream.correlated", correlation_id=correlation_id):
            yield event_of(Event, each)

    def descendants(self, event_id: str) -> Iterator[Event]:
        """Yields the events that this one has caused, directly or indirectly."""
        for each in self._read.pages("stream.descendants", id=event_id):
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
    ) -> Subscription[Event | Gap | Joined | Left]:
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
        return Subscription(self._call, "stream.subscribe", named, read_event, buffer)
