"""The idempotency keys of calls."""

import uuid
from time import time_ns

from .._base.log import log
from .batch_route import SUBMISSION_HEADER


def keyed_headers(key: str | None) -> dict[str, str]:
    """Returns the headers of a call's key and id. The engine need not store an id that is also the key."""
    headers = key_header(key)
    return headers | submission_header(None if key else headers["idempotency-key"])


def key_header(key: str | None) -> dict[str, str]:
    """A header holds bytes. A key that Latin-1 cannot write goes as UTF-8."""
    text = key_or_new(key)
    return {"idempotency-key": text if max(text) <= "\xff" else text.encode().decode("latin-1")}


def submission_header(generated_key: str | None = None) -> dict[str, str]:
    """With this id the engine tells a call's own repeat from another call that has the same key."""
    return {SUBMISSION_HEADER: generated_key or new_key()}


def key_or_new(key: str | None) -> str:
    if key == "":
        log.warning("an empty idempotency_key counts as none, so repeating this call does its work again")
    return key or new_key()


def new_key() -> str:
    """A UUID of version 7 has the time and 74 random bits. Such keys go to the end of the engine's indexes."""
    time = f"{time_ns() // 1_000_000:012x}"
    return f"{time[:8]}-{time[8:]}-7{str(uuid.uuid4())[15:]}"
