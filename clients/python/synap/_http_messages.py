"""HTTP requests and responses as bytes. It does no I/O."""

import http.client
import io
import json
import socket
from collections.abc import Mapping
from dataclasses import dataclass
from typing import cast

from ._options import Endpoint
from .errors import ServerFaultError, SynapError, server_error

ANSWER_BYTES_MAX = 64 << 20


class _RequestWriter(http.client.HTTPConnection):
    def __init__(self, endpoint: Endpoint) -> None:
        super().__init__(endpoint.host, endpoint.port)
        self.default_port = 443 if endpoint.tls else 80
        self.parts: list[bytes] = []

    def send(self, data: object) -> None:
        self.parts.append(cast(bytes, data))


def encode_request(
    endpoint: Endpoint, method: str, target: str, headers: Mapping[str, str], body: bytes | None
) -> bytes:
    writer = _RequestWriter(endpoint)
    writer.request(method, endpoint.path + target, body, dict(headers))
    return b"".join(writer.parts)


@dataclass(frozen=True)
class Response:
    status: int
    headers: http.client.HTTPMessage
    body: bytes
    rest: bytes
    """What follows the headers of a response without a body."""


class _Received(io.BytesIO):
    """Stands for the socket of an HTTPResponse."""

    def makefile(self, mode: str) -> "_Received":
        return self


class ResponseReader:
    def __init__(self, method: str) -> None:
        self._method = method
        self._received = bytearray()
        self._length: float = 0
        """How many bytes are needed for the next attempt to parse them."""
        self._is_chunked = False

    def feed(self, chunk: bytes) -> Response | None:
        """Returns the response when it is complete. An empty chunk is the end of the connection."""
        received = self._received
        received += chunk
        if len(received) > ANSWER_BYTES_MAX:
            raise ServerFaultError("PROTOCOL_BROKEN", f"the response exceeds {ANSWER_BYTES_MAX} bytes")
        if not chunk:
            return self._parse(ended=True)
        if len(received) < self._length or b"\r\n\r\n" not in received[-4 if self._is_chunked else 0 :]:
            return None
        try:
            return self._parse(ended=False)
        except (http.client.IncompleteRead, http.client.RemoteDisconnected):
            return None

    def _parse(self, ended: bool) -> Response | None:
        source = _Received(self._received)
        with http.client.HTTPResponse(cast(socket.socket, source), method=self._method) as response:
            response.begin()
            start, self._is_chunked = source.tell(), bool(response.chunked)
            if not response.chunked:
                self._length = float("inf") if response.length is None else start + response.length
            if len(self._received) < self._length and not ended:
                return None
            rest = bytes(self._received[start:]) if response.length == 0 else b""
            return Response(response.status, response.headers, response.read(), rest)


def problem(status: int, body: bytes) -> SynapError:
    """Returns the error in an answer, which can also come from a proxy."""
    try:
        fields = json.loads(body)
        return server_error(fields["code"], fields.get("detail") or fields["error"], status)
    except (ValueError, KeyError, TypeError):
        text = body[:200].decode(errors="replace")
        return ServerFaultError("PROTOCOL_BROKEN", f"the server returned HTTP {status}: {text!r}", status)
