"""Creates workers and clients with the recommended options. The constructors keep the defaults of the first release.

Programs rely on the defaults here as well, so none may change once it is released.
"""

import inspect
import os
import re
import ssl
from collections.abc import Callable, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any, Literal, TypedDict

from ._attempt.report import Classify
from ._base.log import warn_once
from ._base.time import Duration
from ._http.auth import Auth
from ._http.engine import Headers
from .async_client import AsyncClient
from .channel import Channel
from .client import Client
from .task import Event, QueryHandler, WorkerHandler
from .worker import Worker

if TYPE_CHECKING:
    # Python 3.10 lacks it, and type checkers bring this module themselves.
    from typing_extensions import Unpack

_DEFAULT_URL = "http://127.0.0.1:8080"


class _SharedOptions(TypedDict, total=False):
    base_url: str | None
    auth: Auth | None
    tenant: str | None
    module: str | None
    call_timeout: Duration
    headers: Headers | None
    tls: ssl.SSLContext | None
    proxy: str | None
    parse_json: Callable[[bytes], Any]
    stringify: Callable[[Any], str]


class _WorkerOptions(_SharedOptions, total=False):
    transport: Literal["poll", "stream", "auto"]
    queries: Mapping[str, QueryHandler] | None
    reserved_slots: int | None
    stop_on_rejection: bool
    concurrency: int
    worker_id: str | None
    release: str | None
    classify: Classify | None
    send_stacks: bool
    log_failures: bool
    lock_duration: Duration | None
    poll_timeout: Duration | None
    poll_margin: Duration
    max_backoff: Duration
    unhealthy_after: Duration
    drain_timeout: Duration
    abort_grace: Duration
    token_margin: Duration


class _ClientOptions(_SharedOptions, total=False):
    retry_for: Duration
    exact_duplicates: bool
    batch_sends: bool


def create_worker(channels: Mapping[str, WorkerHandler | Channel], **options: "Unpack[_WorkerOptions]") -> Worker:
    """Creates a worker that reads ENGINE_URL and ENGINE_API_KEY, uses a stream where it can, and logs each failure.

        create_worker({"greet": lambda task, context: f"Hello, {task.body['name']}"}).run()

    It takes the options of `Worker`. An invalid option or variable raises `ValueError`.
    """
    if not isinstance(channels, Mapping):
        raise ValueError("channels must map names to handlers; give the engine's address as base_url")
    worker = Worker(channels=channels, **_with_worker_defaults(options))
    if "transport" not in options:
        worker._listeners.add("task", _advise_to_poll, lambda event: bool(event.task and event.task.effect == "once"))
    return worker


def create_client(**options: "Unpack[_ClientOptions]") -> Client:
    """Creates a client that reads ENGINE_URL, ENGINE_API_KEY, ENGINE_TENANT and ENGINE_MODULE.

        client = create_client()
        print(client.wait_for_result(client.enqueue("greet", {"name": "Ada"})))

    It takes the options of `Client`. An invalid option or variable raises `ValueError`.
    """
    return Client(**_with_client_defaults(options))


def create_async_client(**options: "Unpack[_ClientOptions]") -> AsyncClient:
    """Creates a client for asyncio, with the options and defaults of `create_client`.

    async with create_async_client() as client:
        print(await client.wait_for_result(await client.enqueue("greet", {"name": "Ada"})))
    """
    return AsyncClient(**_with_client_defaults(options))


def _with_worker_defaults(given: Mapping[str, Any]) -> dict[str, Any]:
    needs_stream = given.get("queries") is not None or given.get("stop_on_rejection")
    defaults = {"transport": "stream" if needs_stream else "auto", "proxy": "env", "log_failures": True}
    labels = {} if given.get("release") is None else _labels(given)
    return {**defaults, **labels, **given, **_address(given), **_credential(given)}


def _with_client_defaults(given: Mapping[str, Any]) -> dict[str, Any]:
    # A batch shares its headers, and a function may give each call its own.
    defaults = {"proxy": "env", "exact_duplicates": True, "batch_sends": not callable(given.get("headers"))}
    return {**defaults, **_labels(given), **given, **_address(given), **_credential(given)}


def _address(given: Mapping[str, Any]) -> dict[str, str]:
    """An empty variable is refused too, because whoever set it did not mean this machine."""
    if given.get("base_url") is not None:
        return {}
    url = os.environ.get("ENGINE_URL", _DEFAULT_URL).strip()
    if not re.fullmatch(r"https?://[^\s?#]+", url, re.IGNORECASE):
        raise ValueError(f"ENGINE_URL must be an http or https URL such as {_DEFAULT_URL}")
    return {"base_url": url}


def _credential(given: Mapping[str, Any]) -> dict[str, Any]:
    """The key yields to a credential among the headers, which `auth` would replace."""
    headers = given.get("headers")
    key = os.environ.get("ENGINE_API_KEY", "").strip()
    if not key or "auth" in given or _has_credential(headers):
        return {}
    if not re.fullmatch("[ -~]+", key):
        raise ValueError("ENGINE_API_KEY must hold one key or token, and nothing else")
    if inspect.iscoroutinefunction(headers):
        # A wrapper would hide this mistake from the client.
        return {}
    return {"headers": partial(_headers_with_key, headers, key)} if callable(headers) else {"auth": key}


def _headers_with_key(headers: Callable[[], Mapping[str, str]], key: str) -> Mapping[str, str]:
    own = headers()
    return own if _has_credential(own) else {**own, "authorization": f"Bearer {key}"}


def _has_credential(headers: object) -> bool:
    return isinstance(headers, Mapping) and any(name.lower() in ("authorization", "x-api-key") for name in headers)


def _labels(given: Mapping[str, Any]) -> dict[str, str | None]:
    variables = {"tenant": "ENGINE_TENANT", "module": "ENGINE_MODULE"}
    return {option: _label(variable) for option, variable in variables.items() if option not in given}


def _label(variable: str) -> str | None:
    value = os.environ.get(variable, "")
    if value != value.strip() or len(value) > 255:
        raise ValueError(f"{variable} must have at most 255 characters, without white space around them")
    return value or None


def _advise_to_poll(event: Event) -> None:
    """Only a task tells the worker about its channel's `effect`, so the advice cannot come before the first one."""
    if event.task is not None:
        warn_once(
            f"the tasks of {event.task.channel} have effect: once, so each one that runs while a stream breaks raises "
            'an incident; give their worker transport="poll", or name another transport to accept that'
        )
