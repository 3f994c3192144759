"""Waits for the reply to a message across the engine's holds.

Once the engine has accepted the message, each further request names that receipt, and the engine then never takes it
as new.
"""

import threading
from collections.abc import Mapping
from concurrent.futures import CancelledError
from dataclasses import replace
from time import monotonic
from typing import Any

from .._base.time import Backoff, Duration, Signal, iso, seconds_of
from .._http.call_timer import CallTimer
from .._http.engine import PASSING_STATUSES
from .._http.http import Answer
from ..errors import CallError, ReplyTimeoutError
from .caller import Caller
from .messages import Sent, prepare_message, require_path, sent_of

# Some requests are answered at once, as by a replica that stops. The next begins this long after the last one began.
_FIRST_INTERVAL, _MAX_INTERVAL = 0.02, 1
# A hold takes this share of `call_timeout`, as with the defaults of both.
_HOLD_SHARE = 0.75
# The answer to the last hold may come this many seconds after the wait's end. The time is a guess.
_LAST_ANSWER = 2


async def send_and_wait(
    self: Caller,
    path: str,
    body: object,
    *,
    timeout: Duration = "PT5M",
    idempotency_key: str | None = None,
    headers: Mapping[str, str] | None = None,
    cancel: threading.Event | None = None,
) -> Sent:
    """Sends a message, and waits until the instance has replied or ended, also while the engine restarts.

    Raises `ReplyTimeoutError` after `timeout`, and `concurrent.futures.CancelledError` soon after `cancel` is set.
    """
    require_path("send_and_wait", path)
    wait = _Wait(self, monotonic() + seconds_of(timeout, "timeout"), cancel or threading.Event())
    message = prepare_message(self, body, idempotency_key, headers)
    key = idempotency_key or message.headers["idempotency-key"]
    sent_headers, content, interval = dict(message.headers), message.text.encode(), _FIRST_INTERVAL
    first: Sent | None = None
    instance_id: str | None = None
    while True:
        next_at = monotonic() + interval
        try:
            answer = await wait.answer(path, content, sent_headers)
        except CallError as error:
            if error.status not in PASSING_STATUSES:
                raise
            raise ReplyTimeoutError(first is not None, instance_id, key) from error
        sent = sent_of(self, answer)
        first, instance_id = first or sent, sent.instance_id
        if (receipt := _open_receipt(self, sent, answer)) is None:
            return replace(sent, duplicate=first.duplicate)
        if monotonic() >= wait.until:
            raise ReplyTimeoutError(True, instance_id, key)
        sent_headers["sutra-accepted-as"] = receipt
        await wait.sleep_until(next_at)
        interval = min(interval * 2, _MAX_INTERVAL)


def _open_receipt(client: Caller, sent: Sent, answer: Answer) -> Any:
    """Returns the id under which the engine has accepted the message, or None if no reply can follow."""
    if sent.instance_id is None:
        return client._fields(answer).get("messageId")
    return sent.instance_id if sent.status == "running" and "sutra-no-reply" not in answer.headers else None


class _Wait:
    """Makes the requests and pauses of one wait, which all end with it."""

    def __init__(self, client: Caller, until: float, cancel: threading.Event) -> None:
        self._client, self.until, self._cancel = client, until, cancel

    async def answer(self, path: str, body: bytes, headers: Mapping[str, str]) -> Answer:
        """Repeats the request while the engine is unavailable, until the time is over."""
        backoff, may_renew = Backoff(5), self._client._may_renew()
        while True:
            self._raise_if_cancelled()
            try:
                return await self._try(path, body, headers)
            except CallError as error:
                self._raise_if_cancelled()
                may_pass = error.status in PASSING_STATUSES or (error.status == 401 and may_renew)
                if not may_pass or monotonic() >= self.until:
                    raise
                may_renew = False
                await self.sleep_until(monotonic() + backoff.next(error.retry_after))

    async def sleep_until(self, time: float) -> None:
        while (left := min(time, self.until) - monotonic()) > 0:
            self._raise_if_cancelled()
            await self._client._io_wait(Signal(), min(left, _MAX_INTERVAL))

    async def _try(self, path: str, body: bytes, headers: Mapping[str, str]) -> Answer:
        client = self._client

        def request(interrupt: Signal | None) -> Answer:
            # The request may have waited for a thread, so its hold is worked out only now.
            hold = min(max(self.until - monotonic(), 0), client._timeout * _HOLD_SHARE)
            timer = CallTimer(client._timeout, client._stall, self._last_answer_at)
            return client._engine.call("POST", path, body, timer, interrupt, {**headers, "sutra-max-hold": iso(hold)})

        return await client._io_hold(request)

    def _last_answer_at(self) -> float:
        return 0 if self._cancel.is_set() else self.until + _LAST_ANSWER

    def _raise_if_cancelled(self) -> None:
        if self._cancel.is_set():
            raise CancelledError("the wait for the reply was cancelled")
