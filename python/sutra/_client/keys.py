"""The idempotency keys of calls."""

import uuid
from collections.abc import Awaitable, Callable, Mapping
from time import time_ns

from .._base.log import log, warn_once
from .._http.http import Answer
from ..errors import CallError
from .batch_route import NOT_COMPARED, SUBMISSION_HEADER


def usable_key(header: str | None) -> str | None:
    """Release 0.2.0 sent a message whatever this header held, so a key that the engine would refuse is left out."""
    if header is None or 0 < len(header.strip()) <= 255:
        return header
    warn_once("an Idempotency-Key among the headers has no effect unless it has 1 to 255 characters")
    return None


async def confirming(
    send: Callable[[Mapping[str, str]], Awaitable[Answer]], headers: Mapping[str, str], has_generated_key: bool
) -> Answer:
    """No other call has a key that the client has made up, so it can confirm a repeat that the engine doubts."""
    try:
        return await send(headers)
    except CallError as error:
        if error.code != NOT_COMPARED or not has_generated_key:
            raise
    return await send({**headers, SUBMISSION_HEADER: headers["idempotency-key"]})


def key_header(key: str | None) -> dict[str, str]:
    """A header holds bytes. A key that Latin-1 cannot write goes as UTF-8."""
    text = key_or_new(key)
    return {"idempotency-key": text if max(text) <= "\xff" else text.encode().decode("latin-1")}


def key_or_new(key: str | None) -> str:
    if key == "":
        log.warning("an empty idempotency_key counts as none, so repeating this call does its work again")
    return key or new_key()


def new_key() -> str:
    """A UUID of version 7 has the time and 74 random bits. Such keys go to the end of the engine's indexes."""
    time = f"{time_ns() // 1_000_000:012x}"
    return f"{time[:8]}-{time[8:]}-7{str(uuid.uuid4())[15:]}"
