"""The connection to an engine, which a worker and a client share: credentials, JSON, and the engine's errors."""

import json
import re
import ssl
import uuid
from collections.abc import Awaitable, Callable, Iterator, Mapping
from functools import partial
from typing import Any

from .._base.loops import ApplicationLoop
from .._base.threads import in_pool
from .._base.time import Signal, retry_after, spawn
from ..errors import CallError
from .auth import Auth, Authorizer
from .call_timer import LARGE_BODY_BYTES, CallTimer
from .http import Answer, Http
from .standing import Standing

Json = dict[str, Any]
Headers = Mapping[str, str] | Callable[[], Mapping[str, str]]
OverHttp = Callable[[Signal], Awaitable[Answer]]
"""Makes a stream's call over HTTP instead."""
OnStream = Callable[[Json, bytes, CallTimer, Signal | None, OverHttp, Standing | None], Awaitable[Answer | None]]
"""Makes a call on the worker's stream, or returns None to leave it to HTTP."""

REVOKED = "SUTRA.WORKER.REVOKED"
PASSING_STATUSES = (None, 408, 429, 502, 503, 504)
"""A call that gets no answer, or one of these, may succeed later."""

MESSAGES_BATCH_PATH = "/sutra/messages/batch"

_UPGRADE = "If the address is right, the engine is older than this SDK: upgrade the engine"
# These codes also stand for an invalid value. Only the text tells that the name itself is unknown.
_INVALID_CODES = ("SUTRA.HTTP.QUERY_INVALID", "SUTRA.EXTERNAL_TASK.REQUEST_INVALID")
_UNKNOWN_NAME = re.compile(r'(field|query parameter) "[^"]*" is unknown')
_ENCODER = json.JSONEncoder(allow_nan=False, separators=(",", ":"))
_PROXY_HINTS = {
    413: ": a proxy takes no body of this size; in nginx, raise client_max_body_size",
    502: ": a proxy got no answer from the engine",
    504: ": a proxy got no answer from the engine",
}


class OlderEngineError(CallError):
    """The engine does not know what the SDK has sent, or its answer lacks what the SDK needs. No other way is tried."""


def is_refusal(error: CallError) -> bool:
    """The engine has changed nothing and says why. A proxy's page, 401, 429 and 5xx say nothing about a task."""
    # A proxy that limits the size of a body would refuse every repetition too.
    if error.status == 413:
        return True
    return error.code == "SUTRA.CREDENTIAL.DENIED" or (
        error.code is not None and error.status in (400, 404, 405, 409, 410, 415, 422)
    )


def is_too_large(error: CallError) -> bool:
    """A report was refused for its size. Another attempt would repeat the work only to be refused again."""
    return error.status == 413 or str(error.attributes.get("causeCode")).endswith(("TOO_LARGE", "TOO_MANY_VALUES"))


def is_json_type(content_type: str) -> bool:
    name = content_type.split(";")[0].strip().lower()
    return name == "application/json" or name.endswith("+json")


def present(**fields: object) -> Json:
    return {name: value for name, value in fields.items() if value is not None}


def dumps(value: object) -> str:
    return _ENCODER.encode(value)


class Engine:
    def __init__(
        self,
        base_url: str,
        auth: Auth | None,
        headers: Headers | None,
        tls: ssl.SSLContext | None,
        proxy: str | None,
        parse_json: Callable[[bytes], Any],
        stringify: Callable[[Any], str],
    ) -> None:
        self.http = Http(base_url.rstrip("/"), tls, proxy)
        self.authorizer = None if auth is None else Authorizer(auth, tls, proxy)
        self.parse_json, self.stringify = parse_json, stringify
        self._headers = headers or {}
        self.stream: OnStream | None = None

    def encode(self, value: object) -> bytes:
        return self.stringify(value).encode()

    def call(
        self,
        method: str,
        path: str,
        body: bytes | None,
        timeout: float | CallTimer,
        cancel: Signal | None = None,
        headers: Mapping[str, str] | None = None,
    ) -> Answer:
        """Blocks until it returns an answer with a status of 2xx, or raises `CallError`."""
        ApplicationLoop.warn_if_blocking()
        timer = timeout if isinstance(timeout, CallTimer) else CallTimer(timeout)
        given = {"content-type": "application/json", "accept": "application/json", **self.headers()}
        more = {name.lower(): text for name, text in (headers or {}).items()}
        answer = self._watched_call(method, path, body, {**given, **more}, timer, cancel)
        if answer.status == 401 and self.authorizer is not None:
            self.authorizer.refused(given["authorization"])
        if 200 <= answer.status < 300:
            return answer
        raise error_of(path, answer, self.fields_of(answer))

    async def request(
        self,
        method: str,
        path: str,
        body: bytes | None,
        timeout: float | CallTimer,
        cancel: Signal | None = None,
        headers: Mapping[str, str] | None = None,
        frame: Json | None = None,
        standing: Standing | None = None,
    ) -> Answer:
        """Does on the core loop what `call` does. `frame` makes the same call on a stream."""
        timer = timeout if isinstance(timeout, CallTimer) else CallTimer(timeout)
        if self.stream and frame and body:
            over_http = partial(self.request, method, path, body, timer.seconds)
            if answer := await self.stream(frame, body, timer, cancel, over_http, standing):
                if 200 <= answer.status < 300:
                    return answer
                raise error_of(path, answer, await self.fields_on_loop(answer))
        return await in_pool(partial(self.call, method, path, body, timer, cancel, headers))

    def _watched_call(
        self, method: str, path: str, body: bytes | None, headers: Json, timer: CallTimer, cancel: Signal | None
    ) -> Answer:
        """While a large request is under way, the engine is asked whether it still arrives."""
        if timer.stall is None or len(body or b"") <= LARGE_BODY_BYTES:
            return self.http.call(method, path, body, headers, timer, cancel)
        upload_id, ended = str(uuid.uuid4()), Signal()

        def ask() -> int | None:
            try:
                answer = self.call("GET", f"/sutra/uploads/{upload_id}", None, timer.seconds, ended)
            except CallError:
                return None
            count = self.fields_of(answer).get("receivedBytes")
            return count if isinstance(count, int) else None

        spawn("upload", partial(timer.watch_upload, ask, ended))
        try:
            return self.http.call(method, path, body, {**headers, "sutra-upload": upload_id}, timer, cancel)
        finally:
            ended.set()

    def is_permanent(self, error: CallError) -> bool:
        """Whether a stream would be refused again. An engine also answers 426 if it has only just come back."""
        if error.code is None or error.status is None or error.status >= 500 or error.status in (426, 429):
            return False
        may_renew = callable(self._headers) or (self.authorizer is not None and not self.authorizer.is_fixed)
        return error.status != 401 or not may_renew

    def lines(self, path: str, headers: Mapping[str, str], silence: float, cancel: Signal) -> Iterator[bytes]:
        """Yields the lines of a stream of events, and none after a 204. Raises `CallError` for any other answer."""
        ApplicationLoop.warn_if_blocking()
        given = {"accept": "text/event-stream", **self.headers(), **headers}
        answer = yield from self.http.lines(path, given, silence, cancel)
        if answer.status == 401 and self.authorizer is not None:
            self.authorizer.refused(given["authorization"])
        if answer.status == 200 and not answer.body:
            raise CallError("the stream was closed before its end")
        if answer.status != 204:
            raise error_of(path, answer, self.fields_of(answer))

    def headers(self) -> dict[str, str]:
        """Returns the headers that every call gets, with names in lower case."""
        try:
            own = self._headers() if callable(self._headers) else self._headers
        except Exception as error:
            raise CallError(f"no headers: {error}") from error
        auth = {} if self.authorizer is None else {"authorization": self.authorizer.header()}
        return {name.lower(): text for name, text in {**own, **auth}.items()}

    def fields_of(self, answer: Answer) -> Json:
        """Returns the answer's JSON object, or an empty one if the answer is anything else."""
        try:
            value = self.parse_json(answer.body)
        except (ValueError, RecursionError):
            return {}
        return value if isinstance(value, dict) else {}

    async def fields_on_loop(self, answer: Answer) -> Json:
        """A user's own `parse_json` may block, so it gets a thread."""
        read = partial(self.fields_of, answer)
        return read() if self.parse_json is json.loads else await in_pool(read)


def error_of(path: str, answer: Answer, problem: Json) -> CallError:
    """Returns the error for the refusal of a request to `path`."""
    code = problem.get("code")
    wait = retry_after(answer.headers["retry-after"], answer.headers["date"])
    if not isinstance(code, str) or not code.startswith("SUTRA."):
        hint = _PROXY_HINTS.get(answer.status, "")
        return CallError(f"{answer.status}, not from an engine{hint}", None, answer.status, None, wait)
    detail, attributes = str(problem.get("detail")), problem.get("attributes") or {}
    if _is_unknown_to_engine(path, code, detail, str(attributes.get("field"))):
        return OlderEngineError(f"{code}: {detail.rstrip('.')}. {_UPGRADE}", code, answer.status, attributes)
    return CallError(f"{code}: {detail}", code, answer.status, attributes, wait)


def _is_unknown_to_engine(path: str, code: str, detail: str, field: str) -> bool:
    """A channel's path and the keys of `retry` come from the caller, so an unknown one is the caller's mistake."""
    if not path.startswith("/sutra/"):
        return False
    if code == "SUTRA.HTTP.ROUTE_UNKNOWN":
        # A batch for an unknown channel gets the same code, with the channel's path in its text.
        return path != MESSAGES_BATCH_PATH or path in detail
    if code == "SUTRA.HTTP.FIELD_UNKNOWN":
        return not field.startswith("retry.")
    return code == "SUTRA.HTTP.METHOD_NOT_ALLOWED" or (code in _INVALID_CODES and bool(_UNKNOWN_NAME.match(detail)))


def incomplete(status: int) -> OlderEngineError:
    """Returns the error for an answer that lacks what the SDK needs."""
    return OlderEngineError(f"{status} without what an engine's answer has. {_UPGRADE}", None, status)
