"""The client sends messages, starts processes, enqueues jobs, and waits for their results."""

import inspect
from collections.abc import Callable, Coroutine, Iterator
from functools import wraps
from typing import Any, ParamSpec, TypeVar

from ._base.threads import run_blocking
from ._base.time import Signal
from ._client import await_reply, instances, jobs, messages, schedules
from ._client.caller import Caller
from ._client.follow import Follower
from ._client.jobs import Enqueued
from ._client.send_batches import ThreadBatches
from ._http.engine import Json
from ._http.http import Answer

_Parameters = ParamSpec("_Parameters")
_Value = TypeVar("_Value")


def _blocking(call: Callable[_Parameters, Coroutine[Any, Any, _Value]]) -> Callable[_Parameters, _Value]:
    @wraps(call)
    def method(*arguments: _Parameters.args, **options: _Parameters.kwargs) -> _Value:
        return run_blocking(call(*arguments, **options))

    # `unittest.mock` would follow `__wrapped__`, and take the method for an async one.
    del vars(method)["__wrapped__"]
    vars(method)["__signature__"] = inspect.signature(call)
    # `pickle` finds a function by these names.
    method.__module__, method.__qualname__ = __name__, f"Client.{call.__name__}"
    return method


class Client(Caller):
    """Reads ENGINE_URL, ENGINE_API_KEY, ENGINE_TENANT and ENGINE_MODULE. A wrong option raises `ValueError`.

        client = create_client()
        print(client.wait_for_result(client.enqueue("greet", {"name": "Ada"})))

    Every call has an idempotency key, and is repeated for `retry_for` while the engine is unavailable.
    A method raises `CallError` if the engine refuses it or gives no answer. One client can serve many threads.
    Calls that name no `tenant` or `module` of their own use the client's. Give the labels of your package.
    `duplicate` is never true only because the client has repeated the call.
    With `batch_sends`, the messages or jobs that several threads send at the same moment share one request.
    """

    send = _blocking(messages.send)
    send_and_wait = _blocking(await_reply.send_and_wait)
    send_many = _blocking(messages.send_many)
    send_signal = _blocking(messages.send_signal)

    start = _blocking(instances.start)
    decide = _blocking(instances.decide)
    get_instance = _blocking(instances.get_instance)
    get_instance_by_key = _blocking(instances.get_instance_by_key)
    wait_for_instance = _blocking(instances.wait_for_instance)
    find_instances = _blocking(instances.find_instances)
    reveal_instance = _blocking(instances.reveal_instance)
    cancel_instance = _blocking(instances.cancel_instance)
    list_user_tasks = _blocking(instances.list_user_tasks)
    get_user_task = _blocking(instances.get_user_task)
    complete_user_task = _blocking(instances.complete_user_task)

    create_run = _blocking(jobs.create_run)
    enqueue = _blocking(jobs.enqueue)
    enqueue_many = _blocking(jobs.enqueue_many)
    cancel_job = _blocking(jobs.cancel_job)
    finish_run = _blocking(jobs.finish_run)
    get_run = _blocking(jobs.get_run)
    get_step = _blocking(jobs.get_step)
    wait_for_result = _blocking(jobs.wait_for_result)

    set_schedule = _blocking(schedules.set_schedule)
    list_schedules = _blocking(schedules.list_schedules)
    delete_schedule = _blocking(schedules.delete_schedule)

    def follow(self, subject: str | Enqueued, *, after: str | None = None) -> Iterator[Json]:
        """Yields the events of an instance or a job, from the start or behind the event `after`, up to `ended`.

        It connects again by itself, and neither misses nor repeats an event. `retry_for` limits only the first try.
        """
        follower = Follower(self, subject, after)
        while (event := run_blocking(follower.next())) is not None:
            yield event

    def close(self) -> None:
        """Closes its idle connections."""
        self._engine.http.close()

    _kind_of_batches = ThreadBatches

    async def _io_request(self, call: Callable[[Signal | None], Answer]) -> Answer:
        return call(None)

    async def _io_read(self, read: Callable[[], _Value], cancel: Signal) -> _Value:
        return read()

    async def _io_wait(self, signal: Signal, seconds: float | None = None) -> None:
        signal.wait(seconds)

    def _io_run(self, work: Coroutine[Any, Any, object]) -> Any:
        return run_blocking(work)
