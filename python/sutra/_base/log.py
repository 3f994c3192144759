"""The SDK's logger."""

import logging

log = logging.getLogger("sutra")

_MAX_REMEMBERED_LINES = 1_000
_first_calls: dict[str, object] = {}


def warn_once(line: str) -> None:
    """A program that repeats a mistake in a loop, or in many threads at once, must not flood its log."""
    if len(_first_calls) >= _MAX_REMEMBERED_LINES and line not in _first_calls:
        _first_calls.clear()
    # `setdefault` is atomic. A lock could be held at a fork, and would then block the child for ever.
    this_call = object()
    if _first_calls.setdefault(line, this_call) is this_call:
        log.warning("%s", line)
