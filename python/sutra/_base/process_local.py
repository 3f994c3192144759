"""State that a forked process must not share with its parent, as under Gunicorn, Celery or `multiprocessing`."""

import os
from collections.abc import Callable
from typing import Generic, TypeVar

_Value = TypeVar("_Value")


class ProcessLocal(Generic[_Value]):
    """Holds one value for each operating system process, and creates it at its first use there.

    It compares process ids, because a server that forks in C need not run the hooks of `os.register_at_fork`.
    It has no lock, because a child could inherit that lock from a thread that it does not have.
    """

    def __init__(self, create: Callable[[], _Value]) -> None:
        self._create = create
        self._values: dict[int, _Value] = {}

    def get(self) -> _Value:
        pid = os.getpid()
        return self._values[pid] if pid in self._values else self._values.setdefault(pid, self._create())
