"""One WebSocket to the engine, from its registration to its end. docs/reference/external-tasks.md has the frames.

1. Every call ends: with its reply, at its timeout, or with the connection.
2. A frame that is not understood ends the connection, because a reply or a cancellation may have been in it.
3. A fetch that is given up still waits for its reply, so that the tasks in it can be given back.
4. All calls share one line, so each counts as moving while parts come or the engine says that it is receiving.
5. An extension of a lock may be stuck behind large frames, so it also goes over HTTP if its reply is late.
6. The engine hears of a standing fetch's new total with the next call, or else in a frame of its own.

Everything here runs on the core loop.
"""

import asyncio
import itertools
import json
from collections import deque
from collections.abc import Callable, Coroutine, Mapping
from contextlib import suppress
from dataclasses import dataclass
from email.message import Message
from functools import partial
from time import monotonic
from typing import Any

from .._base.core_loop import Change, TaskThread, begin, post
from .._base.threads import in_pool, resolve, until_set
from .._base.time import Signal, seconds_of
from .._http.call_timer import CallTimer
from .._http.engine import Json, OverHttp, dumps, error_of, incomplete
from .._http.http import Answer, Http
from .._http.standing import Standing
from ..errors import CallError
from .websocket import MAX_MESSAGE_BYTES, WebSocket

STREAM_PATH = "/sutra/streams"

_VERSION = 1
_MISSED_PINGS = 3
_CLOSE_SECONDS = 1
_LATE_EXTENSION_SECONDS = 1
_HEADER_FIELDS = {
    "retry-after": "retryAfter",
    "sutra-outage-grace": "outageGrace",
    "sutra-warning": "warning",
}


@dataclass(frozen=True)
class Listener:
    """Only `answer` may block: it runs in a thread of its own."""

    registration: Callable[[], Json]
    on_cancel: Callable[[str, CallError], None]
    on_late_reply: Callable[[bytes], Coroutine[Any, Any, None]]
    answer: Callable[[str, bytes], bytes]
    """Returns the result of a query, by its name and request."""


class _Call:
    """Collects what comes for one call: the frames with the tasks of a standing fetch, and the reply."""

    def __init__(self, timer: CallTimer, standing: Standing | None) -> None:
        self.timer, self.standing = timer, standing
        self.announced_total = 0
        self.pushed: deque[Answer] = deque()
        self.reply: Answer | CallError | None = None
        self._woken: asyncio.Future[None] | None = None

    def end(self, reply: Answer | CallError) -> None:
        self.reply = self.reply or reply
        self.wake()

    def wake(self) -> None:
        if self._woken is not None:
            resolve(self._woken, None)

    async def wait(self) -> None:
        """Returns when something may have come. Raises `CallError` once the call's time is over."""
        try:
            seconds = self.timer.next_wait()
        except TimeoutError:
            raise CallError(f"no reply within {self.timer.seconds} s") from None
        loop = asyncio.get_running_loop()
        self._woken, timer = loop.create_future(), loop.call_later(seconds, self.wake)
        await self._woken
        timer.cancel()


class Connection:
    def __init__(self, listener: Listener) -> None:
        self.max_body_bytes = 0
        self.error: Exception | None = None
        self._is_registered = self._is_leaving = self._is_closed = False
        self._changed = Change()
        self._calls: dict[int, _Call] = {}
        self._standing_fetch: _Call | None = None
        self._is_room_due = False
        # The beginning of the next frame's body.
        self._parts = bytearray()
        self._first_part_at: float | None = None
        self._query_count = 0
        self._listener, self._ids = listener, itertools.count(1)
        self._socket: WebSocket | None = None
        self._reading: asyncio.Task[None] | None = None

    @property
    def is_open(self) -> bool:
        return self._is_registered and not self._is_leaving and not self._is_closed

    async def open(self, http: Http, headers: Mapping[str, str], timeout: float) -> None:
        """Returns when the stream is registered, or raises why it is not."""
        self._reading = begin(self._read(http, headers, timeout))
        begin(self._close_after(self._reading))
        await self._changed.until(lambda: self._is_registered or self._is_leaving or self._is_closed, timeout)
        if not self._is_registered:
            self._stop_reading()
            raise self.error or CallError(f"the stream was not registered within {timeout} s{http.advice}")

    async def until_ended(self) -> None:
        await self._changed.until(lambda: not self.is_open)

    async def close(self, grace: float) -> None:
        """Queries that are running get `grace` seconds."""
        await self._changed.until(lambda: self._query_count == 0 or self._is_closed, grace)
        self._stop_reading()
        await self._changed.until(lambda: self._is_closed, 2 * _CLOSE_SECONDS)

    def send(self, head: Json, body: bytes | None = None) -> None:
        if self._socket is not None:
            self._socket.send(dumps(head).encode() + (b"" if body is None else b"\n" + body))

    async def call(
        self,
        head: Json,
        body: bytes,
        timer: CallTimer,
        cancel: Signal | None,
        over_http: OverHttp,
        standing: Standing | None,
    ) -> Answer:
        """Raises `CallError` if there is no reply."""
        number, call = next(self._ids), _Call(timer, standing)
        self._calls[number] = call
        timer.start(len(body))
        if head["type"] == "fetch":
            self._send_fetch(call, {**head, "id": number}, body)
            give_up = partial(self._end_fetch, call)
        else:
            self.send({**head, "id": number, **self._new_total()}, body)
            give_up = partial(_give_up, call)
        ended = Signal() if head.get("call") == "extend-lock" else None
        if ended is not None:
            begin(_call_if_late(over_http, min(_LATE_EXTENSION_SECONDS, timer.seconds / 4), ended, call))
        try:
            with (cancel or Signal()).calling(partial(post, give_up)):
                return await self._reply_to(call)
        except Exception:
            # Nobody else would take the tasks that have come meanwhile.
            for answer in (*call.pushed, call.reply):
                if isinstance(answer, Answer):
                    begin(self._listener.on_late_reply(answer.body))
            raise
        finally:
            if ended is not None:
                ended.set()
            if call is self._standing_fetch:
                self._end_fetch(call)
            del self._calls[number]
            self._leave_if_done()

    async def _reply_to(self, call: _Call) -> Answer:
        while True:
            if call.pushed and call.standing is not None:
                if not await call.standing.take(call.pushed.popleft()):
                    self._end_fetch(call)
                # A task that was not started has left its slot free.
                self._announce_room()
            elif isinstance(call.reply, CallError):
                raise call.reply
            elif call.reply is not None:
                return call.reply
            else:
                await call.wait()

    def _send_fetch(self, call: _Call, head: Json, body: bytes) -> None:
        self._standing_fetch = None if call.standing is None else call
        self.send(head if call.standing is None else {**head, "standing": True}, body)
        if call.standing is not None:
            call.standing.announce_room = self._announce_room
            # The body may have asked for less, because of the engine's ceiling.
            self._announce_room()

    def _end_fetch(self, call: _Call) -> None:
        if call is self._standing_fetch:
            self._standing_fetch = None
        if call.reply is None:
            self.send({"type": "end-fetch"})

    def _announce_room(self) -> None:
        """Waits for the end of the loop's turn, so that one frame tells of all the slots that it frees."""
        if not self._is_room_due:
            self._is_room_due = True
            asyncio.get_running_loop().call_soon(self._send_room)

    def _send_room(self) -> None:
        self._is_room_due = False
        if total := self._new_total():
            self.send({"type": "room", **total})

    def _new_total(self) -> Json:
        fetch = self._standing_fetch
        if fetch is None or fetch.standing is None or (total := fetch.standing.total()) <= fetch.announced_total:
            return {}
        fetch.announced_total = total
        return {"total": total}

    def _stop_reading(self) -> None:
        if self._reading is not None:
            self._reading.cancel()

    async def _close_after(self, reading: asyncio.Task[None]) -> None:
        try:
            await reading
        except asyncio.CancelledError:
            pass
        except Exception as error:
            self.error = error
        if self._socket is not None:
            await self._socket.close(_CLOSE_SECONDS)
        self._is_closed = True
        for call in self._calls.values():
            call.end(CallError("the stream broke"))
        self._changed.tell()

    async def _read(self, http: Http, headers: Mapping[str, str], connect_timeout: float) -> None:
        url, connected = http.url + STREAM_PATH, await in_pool(partial(http.open_socket, connect_timeout))
        self._socket = socket = await WebSocket.over(connected, url, http.tls)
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
        for call in self._calls.values():
            call.timer.moved()

    def _take(self, head: Json, body: bytes) -> None:
        match head["type"]:
            case "reply" if head["id"] in self._calls:
                self._calls[head["id"]].end(_answer_of(head, body, self._first_part_at))
            case "tasks" if (call := self._calls.get(head["id"])) and call.standing:
                call.pushed.append(_answer_of({**head, "status": 200}, body, self._first_part_at))
                call.wake()
            case "reply" | "tasks":
                begin(self._listener.on_late_reply(body))
            case "ping":
                self.send({"type": "pong"})
            case "receiving":
                self._moved()
            case "cancel":
                refusal = CallError(head["code"], head["code"], 409, head.get("attributes"))
                # The task may have come in the frame before, and must begin first.
                asyncio.get_running_loop().call_soon(self._listener.on_cancel, head["lockToken"], refusal)
            case "query":
                self._query_count += 1
                begin(self._answer(head["queryId"], head["name"], body))
            case "registered" if head.get("standing") is not True:
                raise incomplete(101)
            case "registered":
                self.max_body_bytes, self._is_registered = head["maxBodyBytes"], True
                self._changed.tell()
            case "reconnect":
                self._is_leaving = True
                self._changed.tell()
            case "rejected":
                raise error_of(STREAM_PATH, _answer_of(head, body), json.loads(body))
            case _:
                raise CallError("the stream brought a frame that no engine sends")

    async def _answer(self, query_id: str, name: str, request: bytes) -> None:
        try:
            answer = partial(self._listener.answer, name, request)
            kind, body = "query-result", await TaskThread().call_last(answer)
            if len(body) > self.max_body_bytes:
                raise ValueError(f"the result has more than {self.max_body_bytes} bytes")
        # This catches SystemExit too, because every query must be answered.
        except BaseException as error:
            kind, body = "query-failure", dumps({"message": (str(error) or type(error).__name__)[:1_000]}).encode()
        self.send({"type": kind, "queryId": query_id}, body)
        self._query_count -= 1
        self._changed.tell()
        self._leave_if_done()

    def _leave_if_done(self) -> None:
        if self._is_leaving and not self._calls and self._query_count == 0:
            self._stop_reading()


def _give_up(call: _Call) -> None:
    call.end(CallError("the call was given up"))


async def _call_if_late(over_http: OverHttp, delay: float, ended: Signal, call: _Call) -> None:
    if not await until_set(ended, delay):
        with suppress(CallError):
            call.end(await over_http(ended))


def _answer_of(head: Json, body: bytes, first_part_at: float | None = None) -> Answer:
    headers = Message()
    for name, field in _HEADER_FIELDS.items():
        if field in head:
            headers[name] = head[field]
    return Answer(head["status"], headers, body, monotonic(), monotonic(), first_part_at)
