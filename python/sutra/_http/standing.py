"""A fetch on a stream that stays open, and may get a task for each slot that becomes free."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from .http import Answer


@dataclass
class Standing:
    total: Callable[[], int]
    """Returns the number of tasks that the fetch has taken, plus the free slots."""
    take: Callable[[Answer], Awaitable[bool]]
    """Starts the tasks of a frame, and returns whether the fetch goes on."""
    announce_room: Callable[[], None] = lambda: None
    """The connection that has the fetch sets this. It tells the engine if the total has grown."""
