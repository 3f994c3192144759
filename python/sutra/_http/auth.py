"""The Authorization header: a fixed key or token, or a token that is renewed after half of its life."""

import base64
import json
import re
import ssl
import threading
from collections.abc import Callable
from contextlib import closing, suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from math import inf
from time import monotonic, time
from urllib.parse import quote, urlencode, urlsplit

from .._base.process_local import ProcessLocal
from .._base.time import spawn
from ..errors import CallError
from .call_timer import CallTimer
from .http import Http

_RENEWAL_SECONDS = 10
# The least time between two renewals while the old token is usable, so that a provider is not flooded.
_PAUSE_SECONDS = 1


@dataclass(frozen=True)
class ClientCredentials:
    """The SDK gets its tokens with these, by the OAuth 2.0 client credentials grant."""

    token_url: str
    client_id: str
    client_secret: str = field(repr=False)
    scope: str | None = None
    audience: str | None = None


@dataclass(frozen=True)
class AccessToken:
    """Without `expires_at`, the `exp` of a JWT counts. Any other token is used until the engine refuses it."""

    token: str = field(repr=False)
    expires_at: datetime | None = None


Auth = str | ClientCredentials | Callable[[], str | AccessToken]


class _Held:
    def __init__(self, given: str | AccessToken) -> None:
        given = given if isinstance(given, AccessToken) else AccessToken(given)
        if not isinstance(given.token, str) or not re.fullmatch(r"[ -~]+", given.token.strip()):
            raise ValueError("a key or token must be a string of printable ASCII characters")
        life = (given.expires_at.timestamp() if given.expires_at else _expiry_of_jwt(given.token)) - time()
        self.header = f"Bearer {given.token.strip()}"
        self.expires_at, self.renew_at = monotonic() + life, monotonic() + life / 2


class Authorizer:
    def __init__(self, auth: Auth, tls: ssl.SSLContext | None, proxy: str | None) -> None:
        self._auth, self._tls, self._proxy = auth, tls, proxy
        self._held = _Held(auth) if isinstance(auth, str) else None
        self._renewing = ProcessLocal(threading.Lock)
        self._renewed_at = -inf
        self._has_failed = False
        self.is_fixed = isinstance(auth, str)

    @property
    def ends_at(self) -> float:
        """Returns the time at which calls will begin to fail. It is infinite while renewals succeed."""
        held = self._held
        return held.expires_at if held is not None and (self.is_fixed or self._has_failed) else inf

    def header(self) -> str:
        held = self._held
        if held is None or (not self.is_fixed and monotonic() >= held.expires_at):
            return self._renew(held).header
        if monotonic() >= held.renew_at and self._may_renew():
            self._renewed_at = monotonic()
            spawn("token", lambda: self._renew_quietly(held))
        return held.header

    def refused(self, header: str) -> None:
        held = self._held
        if held is not None and held.header == header and self._may_renew():
            self._held = None

    def _may_renew(self) -> bool:
        return not self.is_fixed and monotonic() - self._renewed_at >= _PAUSE_SECONDS

    def _renew_quietly(self, old: _Held | None) -> None:
        with suppress(CallError):
            self._renew(old)

    def _renew(self, old: _Held | None) -> _Held:
        # A function that never returns must not prevent all later renewals.
        is_locked = self._renewing.get().acquire(timeout=_RENEWAL_SECONDS)
        try:
            held = self._held
            if held is None or held is old:
                self._renewed_at, auth = monotonic(), self._auth
                if isinstance(auth, ClientCredentials):
                    held = _Held(_request_token(auth, self._tls, self._proxy))
                else:
                    held = _Held(auth if isinstance(auth, str) else auth())
                # The same token is no failure: a function that caches its token gives a new one only near the expiry.
                self._held, self._has_failed = held, False
            return held
        except Exception as error:
            self._has_failed = True
            raise CallError(f"no access token: {error}") from error
        finally:
            if is_locked:
                self._renewing.get().release()


def _expiry_of_jwt(token: str) -> float:
    try:
        return float(json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))["exp"])
    except (ValueError, LookupError, TypeError):
        return inf


def _request_token(client: ClientCredentials, tls: ssl.SSLContext | None, proxy: str | None) -> AccessToken:
    """Source: RFC 6749, 4.4 and 2.3.1."""
    basic = base64.b64encode(f"{quote(client.client_id, '')}:{quote(client.client_secret, '')}".encode()).decode()
    form = {"grant_type": "client_credentials", "scope": client.scope, "audience": client.audience}
    body = urlencode({name: value for name, value in form.items() if value}).encode()
    headers = {"authorization": f"Basic {basic}", "content-type": "application/x-www-form-urlencoded"}
    asked_at, query = datetime.now(timezone.utc), urlsplit(client.token_url).query
    with closing(Http(client.token_url, tls, proxy)) as http:
        answer = http.call("POST", f"?{query}" if query else "", body, headers, CallTimer(_RENEWAL_SECONDS))
    if answer.status != 200:
        # Only the code is quoted, because the rest of the answer may repeat the secret.
        code = re.search(rb'"error"\s*:\s*"([a-z_]{1,40})"', answer.body)
        raise ValueError(f"the token endpoint answered {answer.status}" + (f" {code[1].decode()}" if code else ""))
    fields = json.loads(answer.body)
    seconds = float(fields.get("expires_in") or 0)
    return AccessToken(fields["access_token"], asked_at + timedelta(seconds=seconds) if seconds > 0 else None)
