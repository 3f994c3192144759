"""Reads the options that a worker or a client takes from the environment unless they are given."""

import os
import re
from collections.abc import Callable, Mapping
from enum import Enum
from functools import partial

from .auth import Auth
from .engine import Headers

_DEFAULT_URL = "http://127.0.0.1:8080"


class Unset(Enum):
    """The default of an option for which None means that the variable is not read."""

    UNSET = "unset"


UNSET = Unset.UNSET


def address_of(base_url: str | None) -> str:
    """An empty variable is refused too, because whoever set it did not mean this machine."""
    if base_url is not None:
        return base_url
    url = os.environ.get("ENGINE_URL", _DEFAULT_URL).strip()
    if not re.fullmatch(r"https?://[^\s?#]+", url, re.IGNORECASE):
        raise ValueError(f"ENGINE_URL must be an http or https URL such as {_DEFAULT_URL}")
    return url


def credentials_of(auth: Auth | Unset | None, headers: Headers | None) -> tuple[Auth | None, Headers | None]:
    """The key yields to a credential among the headers, which `auth` would replace."""
    if auth is not UNSET:
        return auth, headers
    key = os.environ.get("ENGINE_API_KEY", "").strip()
    if not key or _has_credential(headers):
        return None, headers
    if not re.fullmatch("[ -~]+", key):
        raise ValueError("ENGINE_API_KEY must hold one key or token, and nothing else")
    return (None, partial(_headers_with_key, headers, key)) if callable(headers) else (key, headers)


def label_of(given: str | Unset | None, variable: str) -> str | None:
    if given is not UNSET:
        return given
    value = os.environ.get(variable, "")
    if value != value.strip() or len(value) > 255:
        raise ValueError(f"{variable} must have at most 255 characters, without white space around them")
    return value or None


def _headers_with_key(headers: Callable[[], Mapping[str, str]], key: str) -> Mapping[str, str]:
    own = headers()
    return own if _has_credential(own) else {**own, "authorization": f"Bearer {key}"}


def _has_credential(headers: object) -> bool:
    return isinstance(headers, Mapping) and any(name.lower() in ("authorization", "x-api-key") for name in headers)
