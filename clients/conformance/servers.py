"""The servers of the suite: processes of the checkout's launcher, on free ports."""

import asyncio
import json
import socket
import subprocess
import urllib.request
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from scenario import Error, Failure, Json

CHECKOUT = Path(__file__).resolve().parents[2]
START_SECONDS_MAX = 180
ADMIN_KEY = "the-key-of-the-conformance-suite"
"""A server without accounts ignores it."""

_OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Server:
    def __init__(self, name: str, folder: Path, port: int, settings: list[str]) -> None:
        self.name, self.port = name, port
        self._log = folder / f"{name}.log"
        self._command = [str(CHECKOUT / "synap"), "server", "--data", str(folder / name), "--http-port", str(port)]
        self._command += ["--resp-port", "0", *(word for each in settings for word in ("--set", each))]
        self.start()

    def start(self) -> None:
        with self._log.open("ab") as log:
            self._process = subprocess.Popen(
                self._command, cwd=self._log.parent, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def is_running(self) -> bool:
        return self._process.poll() is None

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()

    async def command(self, name: str, arguments: dict[str, Json]) -> Json:
        """Returns the result or an `Error`. The request passes no proxy and no client."""
        body = json.dumps({"command": name, "payload": arguments}).encode()
        try:
            reply = await asyncio.to_thread(self._request, "/api/v1/command", body)
        except OSError as error:
            return Error(str(error))
        return reply["payload"] if reply["success"] else Error(f"{reply['code']}: {reply['error']}")

    async def await_writes(self) -> None:
        await self.await_success("kv.set", {"key": "ready", "value": self.name})

    async def await_success(self, name: str, arguments: dict[str, Json]) -> Json:
        for _ in range(START_SECONDS_MAX * 10):
            if not self.is_running():
                raise Failure(f"{self.name} has exited:\n{self._log.read_text()[-2000:]}")
            if not isinstance(result := await self.command(name, arguments), Error):
                return result
            await asyncio.sleep(0.1)
        raise Failure(f"{self.name} refuses {name}: {result}")

    async def issue_token(self, user: str, seconds: int, permissions: Json) -> str:
        body = json.dumps({"username": user, "expires_in_seconds": seconds, "permissions": permissions}).encode()
        return str((await asyncio.to_thread(self._request, "/api/v1/auth/tokens", body))["token"])

    async def cluster_status(self) -> Json:
        return await asyncio.to_thread(self._request, "/api/v1/cluster", None)

    def _request(self, path: str, body: bytes | None) -> Json:
        url = f"http://127.0.0.1:{self.port}{path}"
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {ADMIN_KEY}"}
        with _OPENER.open(urllib.request.Request(url, body, headers), timeout=60) as reply:
            return json.load(reply)


def _free_ports(count: int) -> list[int]:
    with ExitStack() as sockets:
        return [sockets.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


@contextmanager
def single_server(folder: Path, settings: list[str]) -> Iterator[Server]:
    server = Server("server", folder, _free_ports(1)[0], settings)
    try:
        yield server
    finally:
        server.kill()


@contextmanager
def cluster(folder: Path, names: list[str], common: list[str]) -> Iterator[list[Server]]:
    ports = iter(_free_ports(3 * len(names)))
    nodes = ",".join(f"{name}@127.0.0.1:{next(ports)}" for name in names)
    with ExitStack() as running:
        members = []
        for name in names:
            settings = ["cluster.enabled=true", f"cluster.node={name}", f"cluster.nodes=[{nodes}]"]
            settings += ["cluster.trust_local_users=true", *common]
            members.append(Server(name, folder, next(ports), [*settings, f"replication.port={next(ports)}"]))
            running.callback(members[-1].kill)
        yield members


async def await_leader(members: list[Server]) -> Server:
    """Waits until all these members take writes, and returns the one that leads."""
    for member in members:
        await member.await_writes()
    for _ in range(START_SECONDS_MAX * 10):
        with suppress(OSError):
            status = await members[0].cluster_status()
            for member in members:
                if member.name == status["leader"]:
                    return member
        await asyncio.sleep(0.1)
    raise Failure("the cluster has no leader")
