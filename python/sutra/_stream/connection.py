"""One WebSocket to the engine, from its registration to its end. docs/reference/external-tasks.md has the frames.

1. Every call ends: with its reply, at its timeout, or with the connection.
2. A frame that is not understood ends the connection, because a reply or a cancellation may have been in it.
3. A fetch that is given up still waits for its reply, so that the tasks in it can be given back.
4. All calls share one line, so each counts as moving while parts come or the engine says that it is receiving.
5. An extension of a lock may be stuck behind large frames, so it also goes over HTTP if its reply is late.
"""

import asyncio
import itertools
import json
import threading
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from email.message import Message
from functools import partial
from queue import Empty, SimpleQueue
from time import monotonic

from .._base.time import Signal, seconds_of, spawn
from .._http.call_timer import CallTimer
from .._http.engine import Json, OverHttp, dumps, error_of
from .._http.http import Answer, Http
from ..errors import CallError
from .websocket import MAX_MESSAGE_BYTES, WebSocket

_VERSION = 1
_MISSED_PINGS = 3
_CLOSE_SECONDS = 1
_LATE_EXTENSION_SECONDS = 1


@dataclass(frozen=True)
class Listener:
    """Only `answer` may block: it runs in a thread of its own."""

    registration: Callable[[], Json]
    on_cancel: Callable[[str, CallError], None]
    on_late_reply: Callable[[bytes], None]
    answer: Callable[[str, bytes], bytes]
    """Returns the result of a query, by its name and request."""


class Connection:
    def __init__(self, listener: Listener) -> None:
        self.max_body_bytes = 0
        self.error: Exception | None = None
        # Guards the fields below, and is notified when the connection's state changes or a query ends.
        self._changed = threading.Condition()
        self._is_registered = self._is_leaving = self._is_closed = False
        self._pending: dict[int, SimpleQueue[Answer | CallError]] = {}
        self._timers: set[CallTimer] = set()
        # The beginning of the next frame's body.
        self._parts = bytearray()
        self._first_part_at: float | None = None
        self._query_count = 0
        self._listener, self._ids = listener, itertools.count(1)
        self._loop: asyncio.AbstractEventLoop | None = None
        self._socket: WebSocket | None = None
        self._closing = Signal()

    @property
    def is_open(self) -> bool:
        return self._is_registered and not self._is_leaving and not self._is_closed

    def open(self, http: Http, path: str, headers: Mapping[str, str], timeout: float) -> None:
        """Returns when the stream is registered, or raises why it is not."""
        spawn("socket", lambda: asyncio.run(self._run(http, path, headers, timeout)))
        with self._changed:
            self._changed.wait_for(lambda: self._is_registered or self._is_leaving or self._is_closed, timeout)
            if self._is_registered:
                return
        self._closing.set()
        raise self.error or CallError(f"the stream was not registered within {timeout} s{http.advice}")

    def wait_until_ended(self) -> None:
        with self._changed:
            self._changed.wait_for(lambda: not self.is_open)

    def close(self, grace: float) -> None:
        """Queries that are running get `grace` seconds."""
        with self._changed:
            self._changed.wait_for(lambda: self._query_count == 0 or self._is_closed, grace)
        self._closing.set()
        with self._changed:
            self._changed.wait_for(lambda: self._is_closed, 2 * _CLOSE_SECONDS)

    def send(self, head: Json, body: bytes | None = None) -> None:
        frame = dumps(head).encode() + (b"" if body is None else b"\n" + body)
        if self._loop is not None and self._socket is not None:
            # The loop may have closed.
            with suppress(RuntimeError):
                self._loop.call_soon_threadsafe(self._socket.send, frame)

    def call(self, head: Json, body: bytes, timer: CallTimer, cancel: Signal | None, over_http: OverHttp) -> Answer:
        """Raises `CallError` if there is no reply."""
        number, replies = next(self._ids), SimpleQueue[Answer | CallError]()
        end_fetch = partial(self.send, {"type": "end-fetch"})
        give_up = end_fetch if head["type"] == "fetch" else partial(replies.put, CallError("the call was given up"))
        with self._changed:
            if self._is_closed:
                raise CallError("the stream broke")
            self._pending[number] = replies
            timer.start(len(body))
            self._timers.add(timer)
        ended = Signal()
        try:
            self.send({**head, "id": number}, body)
            if head.get("call") == "extend-lock":
                delay = min(_LATE_EXTENSION_SECONDS, timer.seconds / 4)
                spawn("extend", partial(_call_if_late, over_http, delay, ended, replies))
            with (cancel or Signal()).calling(give_up):
                reply = timer.wait(lambda timeout: replies.get(timeout=timeout), Empty)
        except TimeoutError:
            reply = None
        finally:
            ended.set()
            with self._changed:
                del self._pending[number]
                self._timers.discard(timer)
            self._leave_if_done()
        if reply is None:
            # A reply may have come between the timeout and the call's removal, and nobody else would take its tasks.
            reply = CallError(f"no reply within {timer.seconds} s") if replies.empty() else replies.get()
        if isinstance(reply, CallError):
            raise reply
        return reply

    async def _run(self, http: Http, path: str, headers: Mapping[str, str], timeout: float) -> None:
        self._loop = loop = asyncio.get_running_loop()
        reading = asyncio.ensure_future(self._read(http, path, headers, timeout))
        try:
            with self._closing.calling(lambda: loop.call_soon_threadsafe(reading.cancel)):
                await reading
        except asyncio.CancelledError:
            pass
        except Exception as error:
            self.error = error
        if self._socket is not None:
            await self._socket.close(_CLOSE_SECONDS)
        with self._changed:
            self._is_closed = True
            for replies in self._pending.values():
                replies.put(CallError("the stream broke"))
            self._changed.notify_all()

    async def _read(self, http: Http, path: str, headers: Mapping[str, str], connect_timeout: float) -> None:
        # Opening a tunnel blocks the loop, which has nothing else to do yet.
        url, tunnel = http.url + path, http.tunnel(connect_timeout)
        self._socket = socket = await WebSocket.connect(url, http.tls, tunnel)
        await socket.handshake(url, headers)
        self.send(
            {"type": "register", "version": _VERSION, "parts": True}, dumps(self._listener.registration()).encode()
        )
        timeout = None
        while True:
            line, _, body = (await socket.receive(timeout)).partition(b"\n")
            head = json.loads(line)
            if head["type"] == "registered":
                timeout = _MISSED_PINGS * seconds_of(head["pingInterval"], "pingInterval")
            with self._changed:
                if head["type"] == "part":
                    self._take_part(head, body)
                    continue
                self._take(head, bytes(self._parts) + body)
                self._parts, self._first_part_at = bytearray(), None
            self._leave_if_done()

    def _take_part(self, head: Json, body: bytes) -> None:
        self._parts += body
        if len(self._parts) > MAX_MESSAGE_BYTES:
            raise CallError(f"a body is longer than {MAX_MESSAGE_BYTES} bytes")
        self._first_part_at = self._first_part_at or monotonic()
        self.send({"type": "pong", "id": head["id"]})
        self._moved()

    def _moved(self) -> None:
        for timer in self._timers:
            timer.moved()

    def _take(self, head: Json, body: bytes) -> None:
        match head["type"]:
            case "reply" if head["id"] in self._pending:
                self._pending[head["id"]].put(_answer_of(head, body, self._first_part_at))
            case "reply":
                spawn("unlock", partial(self._listener.on_late_reply, body))
            case "ping":
                self.send({"type": "pong"})
            case "receiving":
                self._moved()
            case "cancel":
                refusal = CallError(head["code"], head["code"], 409, head.get("attributes"))
                spawn("cancel", partial(self._listener.on_cancel, head["lockToken"], refusal))
            case "query":
                self._query_count += 1
                spawn("query", partial(self._answer, head["queryId"], head["name"], body))
            case "registered":
                self.max_body_bytes, self._is_registered = head["maxBodyBytes"], True
                self._changed.notify_all()
            case "reconnect":
                self._is_leaving = True
                self._changed.notify_all()
            case "rejected":
                raise error_of(_answer_of(head, body), json.loads(body))
            case _:
                raise CallError("the stream brought a frame that no engine sends")

    def _answer(self, query_id: str, name: str, request: bytes) -> None:
        try:
            kind, body = "query-result", self._listener.answer(name, request)
            if len(body) > self.max_body_bytes:
                raise ValueError(f"the result has more than {self.max_body_bytes} bytes")
        # This catches SystemExit too, because every query must be answered.
        except BaseException as error:
            kind, body = "query-failure", dumps({"message": (str(error) or type(error).__name__)[:1_000]}).encode()
        self.send({"type": kind, "queryId": query_id}, body)
        with self._changed:
            self._query_count -= 1
            self._changed.notify_all()
        self._leave_if_done()

    def _leave_if_done(self) -> None:
        if self._is_leaving and not self._pending and self._query_count == 0:
            self._closing.set()


def _call_if_late(over_http: OverHttp, delay: float, ended: Signal, replies: SimpleQueue[Answer | CallError]) -> None:
    if not ended.wait(delay):
        with suppress(CallError):
            replies.put(over_http(ended))


def _answer_of(head: Json, body: bytes, first_part_at: float | None = None) -> Answer:
    headers = Message()
    for name, field in (("date", "date"), ("retry-after", "retryAfter"), ("sutra-outage-grace", "outageGrace")):
        if field in head:
            headers[name] = head[field]
    return Answer(head["status"], headers, body, monotonic(), monotonic(), first_part_at)
