"""The client side of a WebSocket for text messages, which the standard library lacks. Source: RFC 6455."""

import asyncio
import base64
import hashlib
import io
import os
import socket
import ssl
from collections.abc import Mapping
from http.client import parse_headers
from urllib.parse import urlsplit

_ACCEPT_SUFFIX = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
_CONTINUATION, _TEXT, _PING, _PONG = 0x0, 0x1, 0x9, 0xA
_FINAL = _MASKED = 0x80
# A message may be as large as the answer to a fetch over HTTP.
MAX_MESSAGE_BYTES = 256 * 2**20


class HandshakeError(OSError):
    """The server answered, but not with a WebSocket."""


class WebSocket:
    """Its coroutines raise `OSError` or `EOFError` when the connection ends or the server breaks the protocol."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader, self._writer = reader, writer
        self._unsent: list[bytes] = []
        self._mask_keys = io.BytesIO()

    @classmethod
    async def over(cls, connected: socket.socket, url: str, tls: ssl.SSLContext | None) -> "WebSocket":
        name = urlsplit(url).hostname if tls else None
        return cls(*await asyncio.open_connection(sock=connected, ssl=tls, server_hostname=name))

    async def handshake(self, url: str, headers: Mapping[str, str]) -> None:
        parts, key = urlsplit(url), base64.b64encode(os.urandom(16)).decode()
        upgrade = {"upgrade": "websocket", "connection": "upgrade", "sec-websocket-version": "13"}
        fields = {"host": parts.netloc, **headers, **upgrade, "sec-websocket-key": key}
        lines = [f"GET {parts.path} HTTP/1.1", *(f"{name}: {value}" for name, value in fields.items())]
        if any("\r" in line or "\n" in line for line in lines):
            raise ValueError("a header must not contain a line break")
        self._writer.write("\r\n".join([*lines, "", ""]).encode("latin-1"))
        head = io.BytesIO(await self._reader.readuntil(b"\r\n\r\n"))
        status = head.readline().split()[1:2]
        accept = base64.b64encode(hashlib.sha1((key + _ACCEPT_SUFFIX).encode(), usedforsecurity=False).digest())
        if status != [b"101"] or parse_headers(head)["sec-websocket-accept"] != accept.decode():
            raise HandshakeError("the handshake failed")

    def send(self, payload: bytes, opcode: int = _TEXT) -> None:
        """The frames of one turn of the loop leave in one write."""
        size, key = len(payload), self._mask_key()
        if size < 126:
            length = bytes([_MASKED | size])
        elif size < 2**16:
            length = bytes([_MASKED | 126]) + size.to_bytes(2, "big")
        else:
            length = bytes([_MASKED | 127]) + size.to_bytes(8, "big")
        # The payload is masked as one integer, because a loop over the bytes is slow.
        masked = int.from_bytes(payload, "big") ^ int.from_bytes((key * (size // 4 + 1))[:size], "big")
        if not self._unsent:
            asyncio.get_running_loop().call_soon(self._flush)
        self._unsent.append(bytes([_FINAL | opcode]) + length + key + masked.to_bytes(size, "big"))

    def _mask_key(self) -> bytes:
        """Keys are drawn in bulk, because each draw hands the interpreter's lock to another thread."""
        while not (key := self._mask_keys.read(4)):
            self._mask_keys = io.BytesIO(os.urandom(4_096))
        return key

    def _flush(self) -> None:
        frames, self._unsent = self._unsent, []
        if frames and not self._writer.is_closing():
            self._writer.write(b"".join(frames))

    async def receive(self, timeout: float | None) -> bytes:
        """After a `TimeoutError`, nothing more can be received."""
        if timeout is None:
            return await self._read_message()
        # Before Python 3.12, `wait_for` would cost each message a task and several rounds of the loop.
        timer = asyncio.get_running_loop().call_later(timeout, self._reader.set_exception, TimeoutError())
        try:
            return await self._read_message()
        finally:
            timer.cancel()

    async def _read_message(self) -> bytes:
        message = bytearray()
        while True:
            first, size = await self._reader.readexactly(2)
            opcode = first & ~_FINAL
            if opcode not in (_CONTINUATION, _TEXT, _PING, _PONG) or size & _MASKED:
                raise OSError("the server has closed the stream, or sent what no engine sends")
            if size >= 126:
                size = int.from_bytes(await self._reader.readexactly(2 if size == 126 else 8), "big")
            if len(message) + size > MAX_MESSAGE_BYTES:
                raise OSError(f"a message is longer than {MAX_MESSAGE_BYTES} bytes")
            payload = await self._reader.readexactly(size)
            if opcode == _PING:
                self.send(payload, _PONG)
            elif opcode != _PONG:
                message += payload
                if first & _FINAL:
                    return bytes(message)

    async def close(self, timeout: float) -> None:
        """Frames that were already sent get `timeout` seconds to leave."""
        self._flush()
        self._writer.close()
        try:
            await asyncio.wait_for(self._writer.wait_closed(), timeout)
        except (OSError, asyncio.TimeoutError):
            self._writer.transport.abort()
