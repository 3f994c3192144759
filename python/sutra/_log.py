"""The SDK's logger."""

import logging
from functools import lru_cache

log = logging.getLogger("sutra")


@lru_cache(maxsize=1_000)
def warn_once(line: str) -> None:
    """A program that repeats a mistake in a loop must not flood its log."""
    log.warning("%s", line)
