"""What both clients share: their options, and how a call is made and repeated.

Every call is written once, as a coroutine, and waits only through the methods that `Caller` leaves to its subclasses.
Those of the blocking client block the thread, so its coroutines never suspend and need no event loop.
"""

import json
import ssl
from collections.abc import Awaitable, Callable, Coroutine, Mapping, Sequence
from functools import partial
from time import monotonic
from typing import Any, TypeVar

from .._base.log import warn_once
from .._base.process_local import ProcessLocal
from .._base.time import Backoff, Duration, Signal, seconds_of
from .._http.auth import Auth
from .._http.call_timer import CallTimer, Default
from .._http.engine import PASSING_STATUSES, Engine, Headers, Json, dumps, incomplete, present
from .._http.environment import UNSET, Unset, address_of, credentials_of, label_of
from .._http.http import Answer
from ..errors import CallError
from ..transaction import TransactionClient
from .batch_route import Prepared
from .job import CallOrder
from .send_batches import SendBatches

_Value = TypeVar("_Value")

_CALL_TIMEOUT, _RETRY_FOR = Default("PT40S"), Default("PT30S")


class Caller:
    _kind_of_batches: type[SendBatches]

    def __init__(
        self,
        base_url: str | None = None,
        *,
        auth: Auth | Unset | None = UNSET,
        tenant: str | Unset | None = UNSET,
        module: str | Unset | None = UNSET,
        call_timeout: Duration = _CALL_TIMEOUT,
        retry_for: Duration = _RETRY_FOR,
        headers: Headers | None = None,
        tls: ssl.SSLContext | None = None,
        proxy: str | None = "env",
        batch_sends: bool | None = None,
        parse_json: Callable[[bytes], Any] = json.loads,
        stringify: Callable[[Any], str] = dumps,
    ) -> None:
        if batch_sends is None:
            batch_sends = not callable(headers)
        elif batch_sends and callable(headers):
            raise ValueError("batch_sends cannot be combined with a function as headers: a batch shares its headers")
        auth, headers = credentials_of(self._io_auth(auth, headers), headers)
        self._engine = Engine(address_of(base_url), auth, headers, tls, proxy, parse_json, stringify)
        self._timeout = seconds_of(call_timeout, "call_timeout", 0.001)
        self._stall = self._timeout if call_timeout is _CALL_TIMEOUT else None
        self._retry_for = seconds_of(retry_for, "retry_for")
        self._is_retry_for_asked = retry_for is not _RETRY_FOR
        self._own_place = present(tenant=label_of(tenant, "ENGINE_TENANT"), module=label_of(module, "ENGINE_MODULE"))
        # In batches and debounced calls, threads wait for each other. A forked process lacks its parent's threads.
        new_batches = partial(self._kind_of_batches, self._engine, partial(self._try, "POST"))
        self._batches = ProcessLocal(new_batches) if batch_sends else None
        self._debouncing = ProcessLocal(CallOrder)

    def in_transaction(self, transaction: object, *, schema: str | None = None) -> TransactionClient:
        """Returns a client whose messages and jobs exist only if this transaction of psycopg or SQLAlchemy commits."""
        return TransactionClient(transaction, schema, self._own_place, self._engine.stringify)

    async def _io_request(self, call: Callable[[Signal | None], Answer]) -> Answer:
        """Makes a blocking request, which a signal can interrupt."""
        raise NotImplementedError

    async def _io_hold(self, call: Callable[[Signal | None], Answer]) -> Answer:
        """Makes a request that the engine may hold for long."""
        return await self._io_request(call)

    async def _io_read(self, read: Callable[[], _Value], cancel: Signal) -> _Value:
        """Makes a blocking read from a stream, which `cancel` interrupts."""
        raise NotImplementedError

    async def _io_wait(self, signal: Signal, seconds: float | None = None) -> None:
        raise NotImplementedError

    def _io_run(self, work: Coroutine[Any, Any, object]) -> Any:
        """Returns what a method of this client would: the result of the work, or the work to be awaited."""
        raise NotImplementedError

    def _io_auth(self, auth: Auth | Unset | None, headers: Headers | None) -> Auth | Unset | None:
        """Checks the functions that its requests call, and returns the `auth` to use."""
        return auth

    async def _io_in_turn(self, channel: str, key: object, call: Callable[[], Awaitable[_Value]]) -> _Value:
        """Makes a call after the earlier ones about the waiting job that has this key."""
        async with self._debouncing.get().turn((channel, str(key)), self._io_wait):
            return await call()

    def _place(self, tenant: str | None, module: str | None) -> Json:
        return self._own_place | present(tenant=tenant, module=module)

    def _first_outcome(self, answer: Answer, may_share_key: bool, *needs: str) -> Json:
        """Only the client's own repeat can have met a key that no other call may share."""
        fields = self._fields(answer, "duplicate", *needs)
        return {**fields, "duplicate": may_share_key and fields["duplicate"]}

    async def _json(
        self, path: str, body: Json | None = None, method: str | None = None, needs: Sequence[str] = ()
    ) -> Json:
        answer = await self._call(path, None if body is None else self._engine.encode(body), None, method)
        return self._fields(answer, *needs)

    def _fields(self, answer: Answer, *needs: str) -> Json:
        """Raises `CallError` unless the answer is a JSON object with the fields in `needs`."""
        fields = self._engine.fields_of(answer)
        if not fields or any(name not in fields for name in needs):
            raise incomplete(answer.status)
        return fields

    async def _call(
        self, path: str, body: bytes | None, headers: Mapping[str, str] | None = None, method: str | None = None
    ) -> Answer:
        method = method or ("GET" if body is None else "POST")
        return await self._repeat(partial(self._try, method, path, body, headers))

    async def _submit(self, path: str, request: Prepared) -> Answer:
        if self._batches is None:
            return await self._call(path, request.text.encode(), request.headers)
        return await self._repeat(partial(self._batches.get().send, path, request))

    async def _try(self, method: str, path: str, body: bytes | None, headers: Mapping[str, str] | None) -> Answer:
        timer = CallTimer(self._timeout, self._stall)
        return await self._io_request(partial(self._engine.call, method, path, body, timer, headers=headers))

    async def _repeat(self, try_once: Callable[[], Awaitable[Answer]]) -> Answer:
        backoff, until, may_renew = Backoff(5), self._asked_retry_end(), self._may_renew()
        while True:
            try:
                return await try_once()
            except CallError as error:
                until = until or monotonic() + self._retry_for
                await wait_to_repeat(self, error, backoff, until, may_renew)
            may_renew = False

    def _asked_retry_end(self) -> float | None:
        """Returns None for the default, which counts from the first failure, because a timeout alone takes longer."""
        return monotonic() + self._retry_for if self._is_retry_for_asked else None

    def _may_renew(self) -> bool:
        authorizer = self._engine.authorizer
        return authorizer is not None and not authorizer.is_fixed


async def wait_to_repeat(client: Caller, error: CallError, backoff: Backoff, until: float, may_renew: bool) -> None:
    """Raises the error if another try cannot help, or would come too late."""
    wait = backoff.next(error.retry_after)
    may_pass = error.status in PASSING_STATUSES or (error.status == 401 and may_renew)
    if not may_pass or monotonic() + wait >= until:
        raise error
    await client._io_wait(Signal(), wait)


async def poll(
    client: Caller, read: Callable[[], Awaitable[Json]], open_statuses: tuple[str, ...], timeout: Duration
) -> Json:
    """A result that comes quickly is seen quickly, and a long wait costs the engine one read a second."""
    until, wait = monotonic() + seconds_of(timeout, "timeout"), 0.02
    while (value := await read())["status"] in open_statuses:
        if monotonic() >= until:
            raise TimeoutError(f"{value['id']} has not ended in time; it goes on")
        await client._io_wait(Signal(), max(min(wait, until - monotonic()), 0))
        wait = min(wait * 1.5, 1)
    return value


def log_warnings(answer: Json) -> Json:
    for warning in answer.get("warnings", ()):
        warn_once(f"{warning['code']}: {warning['message']}")
    return answer
