"""Keeps a worker's stream connected, and makes the worker's calls on it.

1. It connects again after every end, until `close`. Each registration names the locks that the worker still holds.
2. Only a fetch waits for the stream. A call about a task goes over HTTP while there is none, or if it is too large.
3. With `falls_back`, fetches go over HTTP too from a failed attempt to connect until the next registration.
   They do not if the engine is too old for the stream.

Everything here runs on the core loop.
"""

import os
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from functools import partial
from time import monotonic

from .._base.core_loop import Change, begin, post, warn
from .._base.threads import in_pool, until_set
from .._base.time import Backoff, Signal
from .._http.call_timer import LARGE_BODY_BYTES, UNKNOWN_DELAY_SECONDS, CallTimer
from .._http.engine import Engine, Json, OlderEngineError, OverHttp
from .._http.http import Answer
from .._http.standing import Standing
from ..errors import CallError
from .connection import STREAM_PATH, Connection, Listener
from .websocket import HandshakeError

# A connection that ends sooner counts as a failure, so that nothing makes the loop spin.
_STEADY_SECONDS = 1
# After the drain time, queries that are still running get this much longer.
_FLUSH_SECONDS = 5
# After a large call has failed on the stream, such calls go over HTTP for this long. The time is a guess.
_LARGE_CALL_PAUSE_SECONDS = 600


@dataclass
class Stream:
    engine: Engine
    listener: Listener
    falls_back: bool
    allows_for_delay: bool
    poll_margin: float
    max_backoff: float
    on_registered: Callable[[], Awaitable[None]]
    on_failed: Callable[[Exception], None]
    on_rejected: Callable[[CallError], None]
    """This and `on_failed` may block."""
    _rejected_code: str | None = None
    _connection: Connection | None = None
    _failure: Exception | None = None
    """The error of the last attempt to connect, if it failed."""
    _pid: int | None = None
    """The process that has started the stream."""
    _is_draining: bool = False
    _takes_large_calls_from: float = 0
    _delay: float = UNKNOWN_DELAY_SECONDS
    """The last registration took this long."""
    _closing: Signal = field(default_factory=Signal)
    _changed: Change = field(default_factory=Change)

    @property
    def connect_timeout(self) -> float:
        """A worker that can poll instead does not wait longer for a stream."""
        return self.poll_margin + (self._delay if self.allows_for_delay and not self.falls_back else 0)

    @property
    def _may_poll(self) -> bool:
        return self.falls_back and not isinstance(self._failure, OlderEngineError)

    def start(self) -> None:
        """A second call has no effect."""
        if self._pid is None:
            self._pid = os.getpid()
            begin(self._keep_connected())

    async def call(
        self,
        head: Json,
        body: bytes,
        timer: CallTimer,
        cancel: Signal | None,
        over_http: OverHttp,
        standing: Standing | None,
    ) -> Answer | None:
        """Returns None if the call must go over HTTP."""
        is_fetch = head["type"] == "fetch"
        if is_fetch:
            self.start()
            with (ended := cancel or Signal()).calling(partial(post, self._changed.tell)):
                await self._changed.until(lambda: self._open() or self._failure or ended.is_set(), self.connect_timeout)
        connection, is_large = self._open(), not is_fetch and len(body) > LARGE_BODY_BYTES
        if is_large and monotonic() < self._takes_large_calls_from:
            return None
        if connection is not None and len(body) <= connection.max_body_bytes:
            try:
                return await connection.call(head, body, timer, cancel, over_http, standing)
            except CallError:
                # A proxy that refuses large frames would break the stream, and with it every lock, at each attempt.
                if is_large:
                    self._takes_large_calls_from = monotonic() + _LARGE_CALL_PAUSE_SECONDS
                raise
        if is_fetch and not self._may_poll:
            raise self._failure or CallError("there is no stream")
        return None

    def drain(self) -> None:
        """Tells the engine to send no more queries, and to let no task wait for this worker."""
        self._is_draining = True
        if connection := self._open():
            connection.send({"type": "drain"})

    async def close(self) -> None:
        self._closing.set()
        if self._connection is not None:
            await self._connection.close(_FLUSH_SECONDS)

    def _open(self) -> Connection | None:
        """A forked process has a copy of the connection, which it must not use."""
        connection = self._connection
        return connection if connection is not None and connection.is_open and self._pid == os.getpid() else None

    async def _keep_connected(self) -> None:
        backoff = Backoff(self.max_backoff)
        while not self._closing.is_set():
            began = monotonic()
            try:
                await self._serve()
                if monotonic() - began >= _STEADY_SECONDS:
                    backoff.reset()
            except CallError as error:
                await self._failed(error)
            except Exception as error:
                await self._failed(CallError(f"no stream: {error!r}{self.engine.http.advice}"))
            await until_set(self._closing, backoff.next())

    async def _serve(self) -> None:
        """Returns when a stream that was registered has ended."""
        headers = await in_pool(self.engine.headers)
        if self._closing.is_set():
            return
        self._connection = connection = Connection(self.listener)
        began = monotonic()
        try:
            await connection.open(self.engine.http, headers, self.connect_timeout)
        except HandshakeError:
            # The same request without the upgrade is refused for the same reason, and renews a refused token.
            await self.engine.request("GET", STREAM_PATH, None, self.connect_timeout, self._closing)
            raise
        self._failure, self._delay = None, min(round(monotonic() - began, 1), UNKNOWN_DELAY_SECONDS)
        self._rejected_code = None
        if self._is_draining:
            self.drain()
        self._changed.tell()
        await self.on_registered()
        await connection.until_ended()
        if isinstance(connection.error, CallError) and connection.error.code is not None:
            raise connection.error

    async def _failed(self, error: CallError) -> None:
        is_first, self._failure = self._failure is None, error
        self._changed.tell()
        if self._closing.is_set():
            return
        if not self._may_poll:
            await in_pool(partial(self.on_failed, error))
            if self.engine.is_permanent(error) and error.code != self._rejected_code:
                self._rejected_code = error.code
                await in_pool(partial(self.on_rejected, error))
        elif is_first:
            await warn("polling until a stream can be opened: %s", error)
