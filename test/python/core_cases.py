"""What the shared event loop must not change for a program, against the engine that serve.test.ts has started."""

import asyncio
import contextvars
import json
import pickle
import queue
import subprocess
import sys
import threading
import unittest

import sutra
from serve_cases import PATIENCE, URL, WithJobs


class CoreTest(WithJobs):
    def held_before_handler(self, is_async, **options):
        """Returns a worker whose `task` listener waits for `self.opened`. `self.events` gets its tasks' events."""
        self.events, self.opened, self.begun = queue.Queue(), threading.Event(), []

        def plain(task, _):
            self.begun.append(task)

        async def awaited(task, _):
            self.begun.append(task)

        worker = self.worker(awaited if is_async else plain, concurrency=1, transport="stream", **options)
        for name in ("task", "completed", "failed", "lock-lost"):
            worker.on(name, self.events.put)
        worker.on("task", lambda _: self.opened.wait(PATIENCE))
        self.addCleanup(self.opened.set)
        return worker

    def event(self):
        return asyncio.to_thread(self.events.get, timeout=PATIENCE)

    async def until(self, condition):
        async def poll():
            while not condition():
                await asyncio.sleep(0.01)

        await asyncio.wait_for(poll(), PATIENCE)

    async def test_does_not_begin_a_task_that_was_given_back_and_says_so_for_effect_once(self):
        self.channel = "once@1"
        job = self.client.enqueue(self.channel, 1, tenant="acme", module="shop")
        for is_async in (False, True):
            worker = self.held_before_handler(is_async, drain_timeout="PT0S", abort_grace="PT0S")
            serving = self.serve(worker)
            await self.event()
            worker.stop()
            await serving
            self.opened.set()
            await self.until(lambda: worker.health().in_flight == 0)  # noqa: B023
            self.assertEqual((self.begun, (await self.event()).name, self.events.empty()), ([], "lock-lost", True))
            self.assertEqual(self.client.get_step(job)["status"], "QUEUED")

    async def test_does_not_begin_a_task_that_was_cancelled(self):
        worker, job = self.held_before_handler(False), await self.enqueue()
        worker.start()
        await self.event()
        self.client.cancel_job(job)
        await self.until(lambda: worker.health().abandoned)
        self.opened.set()
        self.assertEqual(((await self.event()).name, self.begun), ("lock-lost", []))

    async def test_tells_compensation_that_an_interrupted_task_has_not_begun(self):
        self.channel = "book"
        worker, instance_id = self.held_before_handler(False), self.client.start("trip")
        worker.start()
        task = (await self.event()).task
        self.client.cancel_instance(instance_id)
        await self.until(lambda: worker.health().abandoned)
        self.opened.set()
        await self.event()
        self.assertEqual(self.client.wait_for_instance(instance_id, "PT20S")["status"], "terminated")
        self.assertEqual((task.undoable, self.begun), (True, []))

    async def test_gives_the_listeners_and_classify_of_an_async_handler_a_thread_of_their_task(self):
        local, variable, seen = threading.local(), contextvars.ContextVar("id"), queue.Queue()

        async def handle(task, _):
            if task.body % 2:
                raise OSError(task.id)

        def begin(event):
            local.ids = [*getattr(local, "ids", []), event.task.id]
            variable.set(event.task.id)

        def check(task_id):
            seen.put(getattr(local, "ids", None) == [variable.get(None)] == [task_id])

        worker = self.worker(handle, concurrency=4, classify=lambda error: check(str(error)))
        worker.on("task", begin)
        for name in ("completed", "failed"):
            worker.on(name, lambda event: check(event.task.id))
        self.client.enqueue_many(self.channel, [{"input": n, "retry": 1} for n in range(10)])
        self.serve(worker)
        self.assertEqual([await asyncio.to_thread(seen.get, timeout=PATIENCE) for _ in range(15)], [True] * 15)

    async def test_calls_no_function_for_json_on_the_core_loop(self):
        threads, written = set(), []

        def parse_json(text):
            threads.add(threading.current_thread().name)
            return json.loads(text, parse_float=str)

        def stringify(value):
            threads.add(threading.current_thread().name)
            written.extend(value[name] for name in ("progress", "result") if name in value)
            return json.dumps(value)

        def handle(task, context):
            context.extend("PT1M")
            context.progress("half")
            return task.body

        for transport in ("poll", "stream"):
            worker = self.worker(handle, transport=transport, parse_json=parse_json, stringify=stringify)
            worker.start()
            await self.result(await self.enqueue(1.5))
            worker.stop()
        self.assertEqual(written, ["half", "1.5"] * 2)
        self.assertNotIn("sutra-loop", threads)

    async def test_lets_a_plain_polling_listener_hold_each_fetch_back(self):
        events = []
        worker = self.worker(lambda *_: events.append("task"), transport="stream", concurrency=1)
        worker.on("polling", lambda _: events.append("polling"))
        jobs = self.client.enqueue_many(self.channel, [{"input": n} for n in range(5)])
        worker.start()
        for job in jobs:
            await self.result(job)
        self.assertNotIn("task task", " ".join(events))

    async def test_leaves_the_worker_of_its_parent_alone_when_a_forked_process_stops(self):
        program = f"""
import os, queue, sys, threading, sutra
events, opened = queue.Queue(), threading.Event()
channels = {{{self.channel!r}: lambda *_: opened.wait()}}
worker = sutra.Worker(channels, base_url={URL!r}, transport="stream", drain_timeout="PT0S", abort_grace="PT0S")
for name in ("task", "completed", "lock-lost", "poll-failed"):
    worker.on(name, lambda event: events.put(event.name))
worker.start()
assert events.get() == "task"
if os.fork() == 0:
    worker.stop()
    sys.exit()
assert os.wait()[1] == 0
opened.set()
assert events.get() == "completed"
sutra.Client({URL!r}).enqueue({self.channel!r}, 2)
assert [events.get(), events.get()] == ["task", "completed"]"""
        await self.enqueue()
        subprocess.run([sys.executable, "-c", program], timeout=PATIENCE, check=True)

    async def test_opens_a_stream_to_a_host_name_after_the_main_thread_has_ended(self):
        program = f"""
import threading, sutra
def work():
    threading.main_thread().join()
    url = {URL.replace("127.0.0.1", "localhost")!r}
    worker = sutra.Worker({{{self.channel!r}: print}}, base_url=url, transport="stream")
    worker.start()
    print(worker.wait_ready("PT20S"), worker.health().last_error)
    worker.stop()
threading.Thread(target=work).start()"""
        ended = subprocess.run([sys.executable, "-c", program], timeout=PATIENCE, capture_output=True, text=True)
        # The first releases of Python 3.12 start no thread at that time.
        self.assertTrue(ended.stdout == "True None\n" or "can't create new thread" in ended.stderr, ended.stdout)

    async def test_pickles_its_values(self):
        credentials = [sutra.AccessToken("t"), sutra.ClientCredentials(URL, "a", "b")]
        values = [*credentials, sutra.Debounce("k"), sutra.Enqueued("a", "b"), sutra.Sent("a", False)]
        self.assertEqual(pickle.loads(pickle.dumps(values)), values)

    async def test_pickles_a_client_and_its_methods(self):
        for kind in (sutra.Client, sutra.AsyncClient):
            self.assertIs(pickle.loads(pickle.dumps(kind.enqueue)), kind.enqueue)
        client = pickle.loads(pickle.dumps(sutra.create_client(base_url=URL)))
        self.addCleanup(client.close)
        self.assertFalse(client.enqueue(self.channel, 1).duplicate)


if __name__ == "__main__":
    unittest.main()
