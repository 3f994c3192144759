"""Tells a result that cannot get through, as past a proxy that drops large requests, from an outage.

Between the tries, an extension of the lock shows whether the engine answers, and that it still lacks the result.
"""

from collections.abc import Awaitable, Callable
from math import inf
from time import monotonic

from ..errors import CallError

# The engine must have answered every extension for this long. A load balancer needs less to drop a dead replica.
_PATIENCE_SECONDS = 20
_PROBE_INTERVAL_SECONDS = 2


class ResultBlockedError(Exception):
    pass


def _is_lost_on_the_way(error: CallError) -> bool:
    """The try has got no answer from the engine, and nobody has asked the worker to wait or to sign in."""
    return error.status == 408 or (error.code is None and error.status not in (401, 429))


class BlockedResult:
    def __init__(self, probe: Callable[[], Awaitable[bool]]) -> None:
        self._probe = probe
        self._probed_at, self._answering_since = monotonic(), inf

    async def check(self, error: CallError) -> None:
        """Takes the error of each try that has failed. Raises `ResultBlockedError`."""
        failed_at = monotonic()
        if _is_lost_on_the_way(error) and failed_at - self._probed_at < _PROBE_INTERVAL_SECONDS:
            return
        is_answering = _is_lost_on_the_way(error) and await self._probe()
        self._probed_at = monotonic()
        self._answering_since = min(self._answering_since, self._probed_at) if is_answering else inf
        if failed_at - self._answering_since >= _PATIENCE_SECONDS:
            problem = "the handler has finished, but its result does not reach the engine, which answers other calls"
            raise ResultBlockedError(f"{problem}: {error}")
