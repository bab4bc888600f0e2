"""The dead letters of queues and shared groups. Fields have the server's names; times are milliseconds since 1970."""

import json
from dataclasses import dataclass, field

from ._values import Fields, Json


@dataclass(frozen=True, kw_only=True)
class DeadLetter:
    message_id: str
    payload: bytes
    reason: str
    """`rejected`, `expired`, `max_deliveries` or `max_length`."""
    error: str | None = None
    headers: dict[str, str] = field(default_factory=dict)
    priority: int
    ordering_key: str | None = None
    message_key: str | None = None
    fairness_key: str | None = None
    trusted: bool = False
    delivery_count: int
    deaths: int
    published_ms: int
    last_died_ms: int
    history: list[Fields] = field(default_factory=list)

    @property
    def text(self) -> str:
        return self.payload.decode()

    def json(self) -> Json:
        return json.loads(self.payload)


@dataclass(frozen=True, kw_only=True)
class DeadEvent:
    offset: int
    reason: str
    last_error: str | None
    consumer: str | None
    delivery_count: int
    died_at: int
    history: list[Fields]


@dataclass(frozen=True, kw_only=True)
class RedriveState:
    active: bool
    halted: bool
    """Whether it has stopped by itself, because too many became dead letters again."""
    redriven: int
    died_again: int
