"""Sending log lines."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from .._values import Fields, several
from ._caller import AsyncCaller


@dataclass(frozen=True)
class Ingested:
    accepted: int
    rejected: int
    cut: int
    errors: list[Fields]


class AsyncLogs:
    def __init__(self, call: AsyncCaller) -> None:
        self._call = call

    async def create_project(self, project: str, **settings: object) -> bool:
        """Creates a project and returns True. A project that exists, or that can be restored, stays as it is."""
        return await self._call.unless("PROJECT_EXISTS", "logs.create_project", id=project, **settings) is not None

    async def send(
        self, project: str, lines: Iterable[str | Mapping[str, object]], *, source: str | None = None
    ) -> Ingested:
        """Sends lines of text, or objects, to a project. It returns when they are on disk."""
        several("lines", lines)
        listed = [dict(line) if isinstance(line, Mapping) else line for line in lines]
        answer = await self._call("logs.ingest", project=project, source=source, lines=listed)
        return Ingested(answer["accepted"], answer["rejected"], answer["cut"], answer["errors"])
