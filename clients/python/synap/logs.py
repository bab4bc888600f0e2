# Generated from aio/logs.py by generate.py. Do not edit.
"""Sending log lines."""

from collections.abc import Iterable, Mapping

from ._caller import Caller
from ._values import several
from .aio.logs import Ingested as Ingested


class Logs:
    def __init__(self, call: Caller) -> None:
        self._call = call

    def create_project(self, project: str, **settings: object) -> bool:
        """Creates a project and returns True. A project that exists, or that can be restored, stays as it is."""
        return self._call.unless("PROJECT_EXISTS", "logs.create_project", id=project, **settings) is not None

    def send(self, project: str, lines: Iterable[str | Mapping[str, object]], *, source: str | None = None) -> Ingested:
        """Sends lines of text, or objects, to a project. It returns when they are on disk."""
        several("lines", lines)
        listed = [dict(line) if isinstance(line, Mapping) else line for line in lines]
        answer = self._call("logs.ingest", project=project, source=source, lines=listed)
        return Ingested(answer["accepted"], answer["rejected"], answer["cut"], answer["errors"])
