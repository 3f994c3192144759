"""Joins the values that one attempt publishes into few calls, and sends them in order.

The first value goes at once. Later ones wait until the pause after the last call is over, or until they fill a call.
If a call fails, nothing more is sent, so followers never see a later value without the earlier ones.
"""

import threading
from collections.abc import Callable
from itertools import count

from .._base.threads import in_pool
from .._base.time import spawn
from ..errors import CallError

# The engine takes this much JSON in one call.
_MAX_CALL_BYTES = 64 * 1024
# Five calls a second still look like typing.
_PAUSE_SECONDS = 0.2


class Publisher:
    def __init__(self, send: Callable[[bytes, int], None]) -> None:
        """`send` gets the JSON of a list and the number of the call, and repeats the call as long as that may help."""
        self._send = send
        self._changed = threading.Condition()
        self._waiting = bytearray()
        self._is_full = self._is_closed = False
        self._failure: Exception | None = None
        self._thread: threading.Thread | None = None

    def publish(self, value: bytes) -> None:
        """Blocks only while a whole call is waiting."""
        if len(value) + 2 > _MAX_CALL_BYTES:
            raise ValueError(
                f"a published value has {len(value)} bytes of JSON; at most {_MAX_CALL_BYTES - 2} are taken"
            )
        with self._changed:
            while self._failure is None and len(self._waiting) + len(value) + 2 > _MAX_CALL_BYTES:
                self._is_full = True
                self._changed.notify_all()
                self._changed.wait()
            if self._failure is not None:
                raise self._failure
            if self._is_closed:
                raise CallError("the run has ended")
            self._waiting += value + b","
            self._thread = self._thread or spawn("publish", self._send_all)
            self._changed.notify_all()

    async def close(self) -> None:
        """Sends the waiting values at once, and takes no more."""
        with self._changed:
            self._is_closed = True
            self._changed.notify_all()
        if self._thread is not None:
            await in_pool(self._thread.join)

    def _send_all(self) -> None:
        for sequence in count(1):
            with self._changed:
                self._changed.wait_for(lambda: self._waiting or self._is_closed)
                values, self._waiting, self._is_full = self._waiting, bytearray(), False
                self._changed.notify_all()
            if not values:
                return
            try:
                self._send(b"[" + values[:-1] + b"]", sequence)
            except Exception as error:
                with self._changed:
                    self._failure = error
                    self._changed.notify_all()
                return
            with self._changed:
                self._changed.wait_for(lambda: self._is_full or self._is_closed, _PAUSE_SECONDS)
