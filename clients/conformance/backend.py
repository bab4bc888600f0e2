"""The application's backend of the scenarios with tokens: it issues them, and answers the subscribe hook."""

import asyncio
import json
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, closing, suppress
from dataclasses import dataclass, field

from servers import Server


@dataclass
class User:
    """What the backend does for the user of one scenario."""

    issuer: Server
    resources: list[str] = field(default_factory=list)
    seconds: int = 900
    tokens: str = "up"
    """`up`, `down`, or `wrong` for a text that is no token."""
    hook: int = 204
    issued: int = 0


class Backend:
    """Confined to the event loop."""

    def __init__(self) -> None:
        self.url = ""
        self.users: dict[str, User] = {}

    async def serve(self, request: asyncio.StreamReader, response: asyncio.StreamWriter) -> None:
        with closing(response), suppress(OSError, asyncio.IncompleteReadError):
            head = (await request.readuntil(b"\r\n\r\n")).decode().lower().split()
            if head[0] == "get":
                status, body = await self._token(head[1].removeprefix("/"))
            else:
                hook = json.loads(await request.readexactly(int(head[head.index("content-length:") + 1])))
                status = self.users[hook["user"]].hook
                body = "" if status == 204 else '{"reason": "as requested"}'
            headers = f"Content-Length: {len(body)}\r\nConnection: close\r\n"
            response.write(f"HTTP/1.1 {status} Status\r\n{headers}\r\n{body}".encode())
            await response.drain()

    async def _token(self, name: str) -> tuple[int, str]:
        user = self.users[name]
        if user.tokens != "up":
            return 503 if user.tokens == "down" else 200, "unavailable"
        permissions = [{"resource": each, "actions": ["read"]} for each in user.resources]
        token = await user.issuer.issue_token(name, user.seconds, permissions)
        user.issued += 1
        return 200, token


@asynccontextmanager
async def run_backend() -> AsyncIterator[Backend]:
    backend = Backend()
    with closing(await asyncio.start_server(backend.serve, "127.0.0.1", 0)) as listener:
        backend.url = f"http://127.0.0.1:{listener.sockets[0].getsockname()[1]}"
        yield backend
