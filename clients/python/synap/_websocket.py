"""The client's side of RFC 6455, for text messages. It does no I/O."""

import base64
import hashlib
import os
import struct
import time
from collections.abc import Iterator, Mapping

from ._http_messages import ANSWER_BYTES_MAX, ResponseReader, encode_request, problem
from ._options import Endpoint

_CONTINUATION, _TEXT, _CLOSE, _PING, _PONG = 0, 1, 8, 9, 10
_ACCEPT_SUFFIX = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
_UNSENT_BYTES_MAX = 1 << 18


class ProtocolError(ConnectionError):
    """The peer has violated the protocol. The connection is closed with `code`."""

    def __init__(self, code: int, reason: str) -> None:
        super().__init__(reason)
        self.code = code


class TooLargeError(ConnectionError):
    """The server has closed the connection because a message was too large for it."""


class NoLeaderError(ConnectionError):
    """The server is cut off from its cluster, so another one is better."""


class RefusedError(ConnectionError):
    """The application's backend has refused the connection, so the server has executed nothing on it."""


class Handshake:
    """Send `request`, and pass what the server sends to `feed`."""

    def __init__(self, endpoint: Endpoint, headers: Mapping[str, str]) -> None:
        self._key = base64.b64encode(os.urandom(16)).decode()
        fields = {
            "Host": str(endpoint),
            "Upgrade": "websocket",
            "Connection": "Upgrade",
            "Sec-WebSocket-Key": self._key,
            "Sec-WebSocket-Version": "13",
            "Sec-WebSocket-Protocol": "synap.v1.json",
            **headers,
        }
        self.request = encode_request(endpoint, "GET", "/ws?leader_lost=reply", fields, None)
        self._reader = ResponseReader("GET")

    def feed(self, chunk: bytes) -> "WebSocket | None":
        """Raises OSError or HTTPException, or SynapError if the server refuses the connection."""
        if (response := self._reader.feed(chunk)) is None:
            return None
        if response.status != 101:
            raise problem(response.status, response.body)
        digest = hashlib.sha1((self._key + _ACCEPT_SUFFIX).encode(), usedforsecurity=False).digest()
        if response.headers["Sec-WebSocket-Accept"] != base64.b64encode(digest).decode():
            raise ConnectionError("the response is not a WebSocket handshake")
        return WebSocket(response.rest)


class WebSocket:
    """The frames of an open connection. Its owner writes `unsent`, and passes what it reads to `feed`."""

    def __init__(self, unread: bytes = b"", message_bytes_max: int = ANSWER_BYTES_MAX) -> None:
        self.unsent = bytearray()
        self._message_bytes_max = message_bytes_max
        self._unread = bytearray(unread)
        self._message: bytearray | None = None
        self._heard_at = time.monotonic()
        self._pinged_at: float | None = None

    @property
    def is_full(self) -> bool:
        return len(self.unsent) >= _UNSENT_BYTES_MAX

    def send(self, payload: bytes, opcode: int = _TEXT) -> None:
        """Adds a frame to `unsent`."""
        size = len(payload)
        if size < 126:
            head = struct.pack("!BB", 0x80 | opcode, 0x80 | size)
        elif size < 1 << 16:
            head = struct.pack("!BBH", 0x80 | opcode, 0x80 | 126, size)
        else:
            head = struct.pack("!BBQ", 0x80 | opcode, 0x80 | 127, size)
        mask = os.urandom(4)
        # One operation on two long integers is much faster than a loop over bytes.
        masked = int.from_bytes(payload, "little") ^ int.from_bytes((mask * (size // 4 + 1))[:size], "little")
        self.unsent += head + mask + masked.to_bytes(size, "little")

    def keep_alive(self, heartbeat: float) -> float:
        """Pings a silent server, and gives up after two more heartbeats. Returns the seconds until the next check."""
        now = time.monotonic()
        if self._pinged_at is None:
            if now < self._heard_at + heartbeat:
                return self._heard_at + heartbeat - now
            self._pinged_at = now
            self.send(b"", _PING)
        if now >= self._pinged_at + 2 * heartbeat:
            raise TimeoutError("the server does not answer pings")
        return self._pinged_at + 2 * heartbeat - now

    def feed(self, chunk: bytes) -> None:
        """An empty chunk is the end of the connection."""
        if not chunk:
            raise ConnectionError("the connection has ended")
        self._heard_at, self._pinged_at = time.monotonic(), None
        self._unread += chunk

    def messages(self) -> Iterator[str]:
        """Yields the messages that are complete. Raises OSError if the connection must end."""
        while frame := self._frame():
            final, opcode, payload = frame
            if opcode >= _CLOSE:
                self._control(opcode, payload)
            elif (text := self._fragment(final, opcode, payload)) is not None:
                yield text

    def _frame(self) -> tuple[bool, int, bytearray] | None:
        unread = self._unread
        if len(unread) < 2:
            return None
        final, opcode, size = unread[0] >= 0x80, unread[0] & 0x7F, unread[1]
        if opcode not in (_CONTINUATION, _TEXT, _CLOSE, _PING, _PONG) or size >= 0x80:
            raise ProtocolError(1002, f"a frame starts with {unread[:2].hex()}")
        if opcode >= _CLOSE and (size > 125 or not final):
            raise ProtocolError(1002, "a control frame is too long or fragmented")
        start = {126: 4, 127: 10}.get(size, 2)
        if len(unread) < start:
            return None
        if start > 2:
            size = int.from_bytes(unread[2:start], "big")
        if opcode < _CLOSE and size + len(self._message or b"") > self._message_bytes_max:
            raise ProtocolError(1009, f"a message has more than {self._message_bytes_max} bytes")
        if len(unread) < start + size:
            return None
        payload = unread[start : start + size]
        del unread[: start + size]
        return final, opcode, payload

    def _control(self, opcode: int, payload: bytearray) -> None:
        if opcode == _CLOSE:
            code, reason = int.from_bytes(payload[:2], "big"), payload[2:].decode(errors="replace")
            kind = {1009: TooLargeError, 4430: RefusedError, 4503: NoLeaderError}.get(code, ConnectionError)
            raise kind(f"the server has closed the connection: {code} {reason}".rstrip())
        if opcode == _PING and len(self.unsent) < self._message_bytes_max:
            self.send(bytes(payload), _PONG)

    def _fragment(self, final: bool, opcode: int, payload: bytearray) -> str | None:
        if (opcode == _CONTINUATION) == (self._message is None):
            raise ProtocolError(1002, "the fragments of a message are out of order")
        if self._message is None:
            self._message = payload
        else:
            self._message += payload
        if not final:
            return None
        message, self._message = self._message, None
        try:
            return message.decode()
        except UnicodeDecodeError:
            raise ProtocolError(1007, "a message is not UTF-8") from None

    def closing_frame(self, code: int = 1000) -> bytes:
        """Returns the last bytes to write; none if a frame may be written only in part."""
        if self.unsent:
            return b""
        self.send(struct.pack("!H", code), _CLOSE)
        return bytes(self.unsent)
