"""HTTP calls that end in time whatever the server does: one timer covers all their writes and reads."""

import io
import selectors
import socket
import ssl
from collections.abc import Callable, Generator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from email.message import Message
from functools import partial
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from time import monotonic
from typing import Any, cast
from urllib.parse import urlsplit

from .._base.process_local import ProcessLocal
from .._base.time import Signal
from ..errors import CallError
from .call_timer import LARGE_BODY_BYTES, CallTimer
from .proxy import port_of, proxy_for, proxy_refusal, unused_proxy_advice

# Many servers close an idle connection after 5 s. We stop using it before that.
_IDLE_SECONDS = 4
# A fetch brings about 32 MB of bodies, or one task of any size.
_MAX_ANSWER_BYTES = 256 * 2**20


@dataclass(frozen=True)
class Answer:
    status: int
    headers: Message
    body: bytes
    sent_at: float
    headers_at: float
    first_part_at: float | None = None
    """On a stream, the parts of a large answer come before its head. The first came at this time."""


class _TimedReader(io.RawIOBase):
    """Stands in for the socket of an `HTTPResponse`, and gives each read only the time that is left."""

    def __init__(self, sock: socket.socket, timer: CallTimer) -> None:
        # The file keeps the socket open when its connection lets go of it. It cannot be read again after a timeout.
        self._sock, self._file, self._timer = sock, sock.makefile("rb", buffering=0), timer

    def makefile(self, _mode: str) -> io.BufferedReader:
        return io.BufferedReader(self)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int | None:
        return _in_time(self._sock, self._timer, partial(self._sock.recv_into, buffer))

    def close(self) -> None:
        self._file.close()
        super().close()


def _in_time(sock: socket.socket, timer: CallTimer, transfer: Callable[[], int]) -> int:
    def step(timeout: float) -> int:
        sock.settimeout(timeout)
        return transfer()

    return timer.wait(step, TimeoutError)


def _send_body(sock: socket.socket, body: bytes, timer: CallTimer) -> None:
    rest = memoryview(body)
    while rest:
        rest = rest[_in_time(sock, timer, partial(sock.send, rest[:LARGE_BODY_BYTES])) :]
        if len(body) > LARGE_BODY_BYTES:
            timer.moved()


class Http:
    """Calls one server, from any thread. It follows no redirect."""

    def __init__(self, url: str, tls: ssl.SSLContext | None, proxy: str | None) -> None:
        self.url, self._url = url, urlsplit(url)
        if self._url.scheme not in ("http", "https") or not self._url.hostname or self._url.username:
            raise ValueError("a URL must be an http or https URL without a user, such as http://127.0.0.1:8080")
        self.tls = (tls or ssl.create_default_context()) if self._url.scheme == "https" else None
        self._proxy = proxy_for(self._url, proxy)
        self.advice = unused_proxy_advice(self._url) if proxy is None else ""
        """The end of the message of a connection that has failed."""
        # Processes that shared a connection would read each other's answers.
        self._idle = ProcessLocal[list[tuple[HTTPConnection, float]]](list)

    def call(
        self,
        method: str,
        path: str,
        body: bytes | None,
        headers: Mapping[str, str],
        timer: CallTimer,
        cancel: Signal | None = None,
    ) -> Answer:
        """Raises `CallError` if there is no complete answer. `path` is appended to that of the URL."""
        sent_at = monotonic()
        timer.start(len(body or b""))
        if body is not None:
            headers = {**headers, "content-length": str(len(body))}
        connection = self._connection(timer.seconds)
        try:
            if connection.sock is None:
                connection.timeout = min(timer.seconds, timer.left())
                self._connect(connection)
            sock = cast(socket.socket, connection.sock)
            sock.settimeout(timer.left())
            timed: Any = _TimedReader
            connection.response_class = lambda sock, **options: HTTPResponse(timed(sock, timer), **options)  # type: ignore[assignment]
            with (cancel or Signal()).calling(lambda: _interrupt(sock)):
                self._send_head(connection, method, path, headers)
                _send_body(sock, body or b"", timer)
                with self._response(connection) as response:
                    headers_at = monotonic()
                    content = _read(response, timer.received)
        except (OSError, HTTPException) as error:
            connection.close()
            raise CallError(f"no complete answer: {error!r}{self.advice}") from error
        if cancel is not None and cancel.is_set():
            connection.close()
        self._idle.get().append((connection, monotonic()))
        return Answer(response.status, response.headers, content, sent_at, headers_at)

    def lines(
        self, path: str, headers: Mapping[str, str], silence: float, cancel: Signal
    ) -> Generator[bytes, None, Answer]:
        """Yields the whole lines of a stream of events, and returns the answer, which has a body if it is no stream.

        Raises `CallError` if the connection breaks, or stays silent for `silence` seconds.
        """
        connection, sent_at = self._new_connection(silence), monotonic()
        try:
            self._connect(connection)
            self._send_head(connection, "GET", path, headers)
            interrupt = partial(_interrupt, cast(socket.socket, connection.sock))
            with cancel.calling(interrupt), self._response(connection) as response:
                if response.status == 200 and response.headers.get_content_type() == "text/event-stream":
                    yield from (line for line in response if line.endswith(b"\n"))
                return Answer(response.status, response.headers, _read(response), sent_at, sent_at)
        except (OSError, HTTPException) as error:
            raise CallError(f"no complete answer: {error!r}{self.advice}") from error
        finally:
            connection.close()

    def close(self) -> None:
        with suppress(IndexError):
            while True:
                self._idle.get().pop()[0].close()

    def open_socket(self, timeout: float) -> socket.socket:
        """Connects for a stream. asyncio cannot look up a host name once the main thread has ended."""
        return self._tunnel(timeout) or socket.create_connection((self._url.hostname, port_of(self._url)), timeout)

    def _tunnel(self, timeout: float | None) -> socket.socket | None:
        """Returns a socket that leads through the proxy to the server, or None if there is no proxy."""
        return None if self._proxy is None else self._proxy.tunnel(self._url, timeout)

    def _connect(self, connection: HTTPConnection) -> None:
        if self.tls is not None and (tunnel := self._tunnel(connection.timeout)):
            connection.sock = self.tls.wrap_socket(tunnel, server_hostname=self._url.hostname)
        else:
            connection.connect()

    def _send_head(self, connection: HTTPConnection, method: str, path: str, headers: Mapping[str, str]) -> None:
        target = self._url.path + path
        if self._proxy is not None and self.tls is None:
            target, headers = f"http://{self._url.netloc}{target}", {**headers, **self._proxy.credentials}
        connection.request(method, target, None, dict(headers))

    def _response(self, connection: HTTPConnection) -> HTTPResponse:
        response = connection.getresponse()
        if self._proxy is not None and response.status == 407:
            response.close()
            raise proxy_refusal(response.status)
        return response

    def _connection(self, timeout: float) -> HTTPConnection:
        with suppress(IndexError):
            while True:
                connection, since = self._idle.get().pop()
                if connection.sock is not None and monotonic() - since < _IDLE_SECONDS and _is_open(connection.sock):
                    return connection
                connection.close()
        return self._new_connection(timeout)

    def _new_connection(self, timeout: float) -> HTTPConnection:
        if self.tls is None and self._proxy is not None:
            return HTTPConnection(self._proxy.host, self._proxy.port, timeout=timeout)
        if self.tls is None:
            return HTTPConnection(self._url.netloc, timeout=timeout)
        return HTTPSConnection(self._url.netloc, timeout=timeout, context=self.tls)


def _is_open(sock: socket.socket) -> bool:
    """An idle connection has something to read only if the server has closed it."""
    with selectors.DefaultSelector() as selector:
        selector.register(sock, selectors.EVENT_READ)
        return not selector.select(0)


def _read(response: HTTPResponse, on_chunk: Callable[[bytes], None] = lambda _: None) -> bytes:
    content = bytearray()
    while chunk := response.read1(2**18):
        on_chunk(chunk)
        content += chunk
        if len(content) > _MAX_ANSWER_BYTES:
            raise HTTPException(f"the answer is longer than {_MAX_ANSWER_BYTES} bytes")
    if response.length:
        raise HTTPException("the answer was cut off")
    return bytes(content)


def _interrupt(sock: socket.socket) -> None:
    # This uses the plain socket's method, because a TLS socket's is not safe while another thread reads.
    with suppress(OSError):
        socket.socket.shutdown(sock, socket.SHUT_RDWR)
