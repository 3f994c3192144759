"""Makes a function that takes either client, and must be awaited only for the async one."""

from collections.abc import Callable, Coroutine
from functools import wraps
from typing import Any, Concatenate, ParamSpec, Protocol, cast, overload

from .._http.engine import Json
from ..async_client import AsyncClient
from ..client import Client
from .caller import Caller

_Parameters = ParamSpec("_Parameters")


class _ForBoth(Protocol[_Parameters]):
    @overload
    def __call__(self, client: Client, *arguments: _Parameters.args, **options: _Parameters.kwargs) -> Json: ...

    @overload
    def __call__(
        self, client: AsyncClient, *arguments: _Parameters.args, **options: _Parameters.kwargs
    ) -> Coroutine[Any, Any, Json]: ...


def for_both(call: Callable[Concatenate[Caller, _Parameters], Coroutine[Any, Any, Json]]) -> _ForBoth[_Parameters]:
    @wraps(call)
    def function(client: Caller, *arguments: _Parameters.args, **options: _Parameters.kwargs) -> Any:
        return client._io_run(call(client, *arguments, **options))

    return cast("_ForBoth[_Parameters]", function)
