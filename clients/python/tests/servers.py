"""Real servers for the tests, and a proxy that breaks connections to them."""

import asyncio
import atexit
import functools
import inspect
import logging
import os
import re
import shutil
import socket
import subprocess
import tempfile
import threading
import time
import unittest
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TypeVar

from synap import Subscription, Synap, SynapError

T = TypeVar("T")
E = TypeVar("E")
PROJECT = Path(__file__).resolve().parents[1]
CHECKOUT = PROJECT.parents[1]
LIMIT = 120.0
"""Seconds after which a test stops waiting."""
BACKOFF = (0.01, 0.1)

logging.getLogger("synap").addHandler(logging.NullHandler())


def temporary_folder() -> Path:
    folder = tempfile.mkdtemp(prefix="synap-test-")
    atexit.register(shutil.rmtree, folder)
    return Path(folder)


class Server:
    """A server with free ports and a temporary data folder. It ends with the tests."""

    def __init__(self, *settings: str, env: dict[str, str] | None = None) -> None:
        self._folder = temporary_folder()
        self._settings = [word for setting in settings for word in ("--set", setting)]
        self._env = {**os.environ, **(env or {})}
        self._program = self._env.get("TEST_SERVER") or str(CHECKOUT / "synap")
        self.port = 0
        atexit.register(self.kill)
        self.start()
        self.url = f"http://127.0.0.1:{self.port}"

    def start(self) -> None:
        ports = ["--http-port", str(self.port), "--resp-port", "0"]
        command = [self._program, "server", "--data", str(self._folder / "data"), *ports, *self._settings]
        output = self._folder / "output"
        with output.open("wb") as file:
            self._process = subprocess.Popen(command, cwd=CHECKOUT, env=self._env, stdout=file, stderr=file)

        def ready() -> re.Match[str] | None:
            if self._process.poll() is not None:
                raise AssertionError(f"the server has ended:\n{output.read_text()}")
            return re.search(r"^ready https?=\S+:(\d+) ", output.read_text(), re.MULTILINE)

        self.port = int(until(ready)[1])

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()


@functools.cache
def shared_server() -> Server:
    return Server("jobs.history_max=100")


def until(condition: Callable[[], T | None]) -> T:
    deadline = time.monotonic() + LIMIT
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise AssertionError("the condition has not become true")
        time.sleep(0.01)
    return result


async def eventually(condition: Callable[[], object]) -> None:
    """As `until`, within an event loop. The condition can be a coroutine function."""
    deadline = time.monotonic() + LIMIT
    while not (await result if inspect.isawaitable(result := condition()) else result):
        if time.monotonic() > deadline:
            raise AssertionError("the condition has not become true")
        await asyncio.sleep(0.01)


def take(subscription: Subscription[E], kind: type[T]) -> T:
    event = subscription.get(LIMIT)
    assert isinstance(event, kind), event
    return event


class Proxy:
    """Passes TCP connections on to a port."""

    def __init__(self, port: int) -> None:
        self._port = port
        self._listener = socket.create_server(("127.0.0.1", 0))
        self._sockets: list[socket.socket] = []
        self._lock = threading.Lock()
        self.url = f"http://127.0.0.1:{self._listener.getsockname()[1]}"
        self.refuses = False
        self.drops_answers = False
        self.cut_at: bytes | None = None
        """The next connection on which the server sends this ends before it."""
        self.renamed_error: tuple[bytes, bytes] | None = None
        """A code of the server, and one that is not longer, which the client gets instead."""
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        with self._listener, suppress(OSError):
            while True:
                client = self._listener.accept()[0]
                with self._lock:
                    server = socket.socket()
                    if self.refuses or server.connect_ex(("127.0.0.1", self._port)):
                        client.close()
                        server.close()
                        continue
                    self._sockets += (client, server)
                for ends in ((client, server, False), (server, client, True)):
                    ends[0].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    threading.Thread(target=self._copy, args=ends, daemon=True).start()

    def _copy(self, source: socket.socket, target: socket.socket, answers: bool) -> None:
        with source, suppress(OSError):
            while data := source.recv(65536):
                if answers and self.cut_at and self.cut_at in data:
                    target.sendall(data.partition(self.cut_at)[0])
                    self.cut_at = None
                    break
                if answers and self.renamed_error:
                    code, other = (b'"%s"' % each for each in self.renamed_error)
                    data = data.replace(code, other.ljust(len(code)))
                if not (answers and self.drops_answers):
                    target.sendall(data)
        with suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)

    def cut(self) -> None:
        with self._lock:
            while self._sockets:
                with suppress(OSError):
                    self._sockets.pop().shutdown(socket.SHUT_RDWR)

    @contextmanager
    def outage(self, client: Synap) -> Iterator[None]:
        self.refuses = True
        self.cut()
        until(lambda: client.state == "reconnecting")
        yield
        self.refuses = False

    def close(self) -> None:
        self.refuses = True
        self.cut()
        self._listener.shutdown(socket.SHUT_RDWR)


class ClientTest(unittest.TestCase):
    """`client` reaches the shared server directly, `distant` through `proxy`. `name` belongs to this test alone."""

    def setUp(self) -> None:
        self.server = shared_server()
        self.name = self._testMethodName.removeprefix("test_").replace("_", "-")[:60]
        self.proxy = Proxy(self.server.port)
        self.addCleanup(self.proxy.close)
        self.client = self.closing(Synap(self.server.url, timeout=LIMIT, connect_timeout=LIMIT, backoff=BACKOFF))
        self.distant = self.closing(Synap(self.proxy.url, timeout=LIMIT, connect_timeout=LIMIT, backoff=BACKOFF))

    def closing(self, client: Synap) -> Synap:
        self.addCleanup(client.close)
        return client

    @contextmanager
    def fails(self, kind: type[SynapError], code: str) -> Iterator[None]:
        with self.assertRaises(kind) as caught:
            yield
        self.assertEqual(caught.exception.code, code, caught.exception)
