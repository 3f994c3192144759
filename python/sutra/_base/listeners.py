"""The listeners of a worker's events."""

import asyncio
import inspect
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from functools import partial
from typing import Any

from ..task import Event, EventName
from .log import log
from .loops import ApplicationLoop, result_of
from .threads import Job, in_pool
from .time import Signal, spawn

InThread = Callable[[Job], Awaitable[object]]


@dataclass(frozen=True)
class _Listener:
    name: EventName
    call: Callable[[Event], object]
    is_async: bool
    applies: Callable[[Event], bool]


class Listeners:
    def __init__(self) -> None:
        self.application: ApplicationLoop | None = None
        self._listeners: dict[object, _Listener] = {}

    def add(
        self, name: EventName, call: Callable[[Event], object], applies: Callable[[Event], bool] = lambda _: True
    ) -> Callable[[], object]:
        """Returns a function that removes the listener. `applies` runs on the core loop."""
        key = object()
        self._listeners[key] = _Listener(name, call, inspect.iscoroutinefunction(call), applies)
        return partial(self._listeners.pop, key, None)

    def may_block(self, event: Event) -> bool:
        return not all(each.is_async for each in self._of(event))

    def emit(self, event: Event) -> None:
        """Calls the listeners in this thread."""
        self._tell_all(self._of(event), event)

    async def emit_from_loop(self, event: Event, in_thread: InThread = in_pool) -> None:
        """Uses a thread only if a listener may block."""
        listeners = self._of(event)
        if all(each.is_async and self.application is not None for each in listeners):
            self._tell_all(listeners, event)
        else:
            await in_thread(partial(self._tell_all, listeners, event))

    def _of(self, event: Event) -> list[_Listener]:
        return [each for each in list(self._listeners.values()) if each.name == event.name and each.applies(event)]

    def _tell_all(self, listeners: list[_Listener], event: Event) -> None:
        for listener in listeners:
            if listener.is_async and self.application is not None:
                self.application.begin(partial(_await_listener, event.name, partial(listener.call, event)))
            else:
                self._tell(event.name, partial(listener.call, event))

    def _tell(self, name: EventName, call: Job) -> None:
        try:
            if inspect.iscoroutine(result := call()):
                # The worker's threads must not wait for the application's loop.
                wait = partial(result_of, lambda: result, Signal(), self.application)
                spawn("listener", partial(self._tell, name, wait))
        except (Exception, asyncio.CancelledError) as error:
            _log_failure(name, error)


async def _await_listener(name: EventName, call: Callable[[], Any]) -> None:
    try:
        await call()
    # asyncio would end the whole application for a SystemExit.
    except (Exception, asyncio.CancelledError, SystemExit) as error:
        _log_failure(name, error)


def _log_failure(name: EventName, error: BaseException) -> None:
    log.warning("a listener of %s failed: %s", name, type(error).__name__)
