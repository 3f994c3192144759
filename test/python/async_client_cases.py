"""`create_async_client` against the engine that serve.test.ts has started."""

import asyncio
import contextvars
import gc
import inspect
import json
import multiprocessing
import os
import queue
import threading
import unittest
import uuid
import weakref
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from unittest import mock
from urllib.error import HTTPError
from urllib.request import Request, urlopen

import sutra
from serve_cases import PATIENCE, URL


class Proxy(BaseHTTPRequestHandler):
    """Passes each request on once the server's `judge` has returned, and drops the answer if that gives False."""

    def do_POST(self):
        body = self.rfile.read(int(self.headers["content-length"]))
        self.server.requests.append((self.path, json.loads(body)))
        is_answered = self.server.judge(self)
        try:
            answer = urlopen(Request(URL + self.path, body, dict(self.headers)))
        except HTTPError as error:
            answer = error
        with answer:
            if is_answered:
                self.send_response(answer.status)
                for header in answer.headers.items():
                    self.send_header(*header)
                self.end_headers()
                self.wfile.write(answer.read())

    def log_message(self, *_):
        pass


class ProxyServer(ThreadingHTTPServer):
    request_queue_size = 512


class AsyncClientTest(unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        self.client, self.channel = sutra.create_async_client(), f"c-{uuid.uuid4()}"
        self.addAsyncCleanup(self.client.close)

    def proxied(self, judge=lambda _: True):
        """Returns a client, and the paths and bodies of its requests."""
        server = ProxyServer(("127.0.0.1", 0), Proxy)
        server.requests, server.judge = [], judge
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return sutra.create_async_client(base_url=f"http://127.0.0.1:{server.server_port}"), server.requests

    def held(self):
        """Returns a client whose requests wait for `self.opened`. `self.arrived` gets each of them."""
        self.arrived, self.opened = queue.Queue(), threading.Event()
        client, requests = self.proxied(lambda request: self.arrived.put(request) or self.opened.wait(PATIENCE))
        self.addCleanup(self.opened.set)
        return client, requests

    def arrival(self):
        return asyncio.to_thread(self.arrived.get, timeout=PATIENCE)

    def enqueue_at_once(self, client, count, **options):
        return [asyncio.create_task(client.enqueue(self.channel, n, **options)) for n in range(count)]

    def work(self, handler):
        worker = sutra.Worker({self.channel: handler}, base_url=URL)
        self.addCleanup(worker.stop)
        worker.start()

    async def test_has_the_methods_of_the_blocking_client(self):
        def signatures(kind):
            methods = inspect.getmembers(kind, inspect.isfunction)
            return {name: inspect.signature(each).parameters for name, each in methods if not name.startswith("_")}

        self.assertEqual(signatures(sutra.AsyncClient), signatures(sutra.Client))
        self.assertIsInstance(mock.Mock(spec=sutra.AsyncClient).send, mock.AsyncMock)
        self.assertNotIsInstance(mock.Mock(spec=sutra.Client).send, mock.AsyncMock)

    async def test_runs_jobs_processes_schedules_and_the_functions_that_take_a_client(self):
        client = self.client
        self.work(lambda task, context: context.publish("half") or task.body * 2)
        job = await client.enqueue(self.channel, 1, delay="PT1H", replace=sutra.Replace("A"))
        self.assertEqual((await sutra.move_waiting_job(client, self.channel, "A", delay="PT0S"))["outcome"], "MOVED")
        self.assertEqual([event["type"] async for event in client.follow(job)], ["published", "ended"])
        jobs = await client.enqueue_many(self.channel, [{"input": n} for n in range(3)])
        self.assertEqual([await client.wait_for_result(each) for each in jobs], [0, 2, 4])
        instance_id = await client.start("idle")
        self.assertEqual(len((await sutra.list_instances(client, ids=[instance_id]))["instances"]), 1)
        await client.cancel_instance(instance_id)
        self.assertEqual((await client.wait_for_instance(instance_id))["status"], "terminated")
        await client.set_schedule(self.channel, cron="0 0 1 1 *", channel=self.channel)
        self.assertIn("pausedAt", await sutra.pause_schedule(client, self.channel))
        self.assertTrue(await client.delete_schedule(self.channel))

    async def test_gives_each_joined_call_its_own_answer_also_after_a_lost_one(self):
        client, requests = self.proxied(lambda _: len(requests) != 2)
        await client.send("/orders", 0)
        sent = await asyncio.gather(*(client.send("/orders", n) for n in range(100)))
        self.assertEqual((requests[1][0], len(requests[1][1]["messages"])), ("/sutra/messages/batch", 100))
        orders = [(await self.client.get_instance(each.instance_id))["variables"]["order"] for each in sent]
        self.assertEqual((orders, any(each.duplicate for each in sent)), (list(range(100)), False))

    async def test_refuses_only_the_bad_jobs_of_a_batch(self):
        client, requests = self.proxied()
        calls = [client.enqueue(self.channel, n, max_attempts=n % 2) for n in range(250)]
        outcomes = await asyncio.gather(*calls, return_exceptions=True)
        self.assertEqual(sorted(len(body["jobs"]) for _, body in requests), [50, 100, 100])
        self.assertEqual({each.code for each in outcomes[::2]}, {"SUTRA.HTTP.FIELD_INVALID"})
        self.assertEqual(len({each.id for each in outcomes[1::2]}), 125)

    async def test_answers_the_others_when_a_joined_call_is_cancelled(self):
        client, requests = self.held()
        calls = self.enqueue_at_once(client, 4)
        await asyncio.sleep(0)
        calls[0].cancel()
        await self.arrival()
        calls[1].cancel()
        self.opened.set()
        await asyncio.gather(*calls[2:])
        self.assertEqual([call.cancelled() for call in calls], [True, True, False, False])
        [(_, batch)] = requests
        self.assertEqual([json.loads(job["body"])["input"] for job in batch["jobs"]], [1, 2, 3])

    async def test_ends_the_request_when_all_of_its_calls_are_cancelled(self):
        client, _ = self.held()
        calls = self.enqueue_at_once(client, 2)
        request = await self.arrival()
        for call in calls:
            call.cancel()
        self.assertEqual(await asyncio.to_thread(request.rfile.read), b"")
        request.server.handle_error = lambda *_: None
        self.opened.set()
        await client.enqueue(self.channel, 2)

    async def test_lets_its_calls_finish_when_it_is_closed(self):
        client, _ = self.held()
        calls = self.enqueue_at_once(client, 3)
        closing = asyncio.create_task(client.close())
        await self.arrival()
        self.assertFalse(closing.done())
        self.opened.set()
        await closing
        self.assertEqual(len({call.result().id for call in calls}), 3)

    async def test_lets_queued_calls_and_lists_finish_when_it_is_closed_but_no_wait(self):
        job = await self.client.enqueue(self.channel, 1)
        waiting = asyncio.create_task(self.client.wait_for_result(job))
        calls = self.enqueue_at_once(self.client, 5, delay="PT1H", replace=sutra.Replace("A"))
        calls.append(asyncio.create_task(sutra.cancel_waiting_job(self.client, self.channel, "A")))
        calls.append(asyncio.create_task(self.client.enqueue_many(self.channel, [{"input": n} for n in range(250)])))
        await self.client.close()
        self.assertEqual([call.done() for call in (*calls, waiting)], [True] * 7 + [False])
        waiting.cancel()

    async def test_keeps_the_turn_of_a_cancelled_call_until_its_request_ends_and_does_not_repeat_it(self):
        def replace(body):
            return client.enqueue(self.channel, body, delay="PT1H", replace=sutra.Replace("A"))

        def judge(request):
            if len(requests) > 1:
                return True
            self.arrived.put(request)
            return self.opened.wait(PATIENCE) and is_answered

        for is_answered in (True, False):  # noqa: B007
            for begin in (lambda: replace("old"), lambda: sutra.cancel_waiting_job(client, self.channel, "A")):  # noqa: B023
                self.arrived, self.opened = queue.Queue(), threading.Event()
                client, requests = self.proxied(judge)
                old, queued, new = map(asyncio.create_task, (begin(), replace("queued"), replace("new")))
                await self.arrival()
                old.cancel()
                queued.cancel()
                await asyncio.wait([old, queued])
                await client.enqueue(self.channel, "other")
                await client.enqueue(self.channel, "other")
                self.assertEqual((old.cancelled(), new.done()), (True, False))
                self.opened.set()
                job = await new
                await client.close()
                self.assertEqual([body["input"] for _, body in requests[1:]], ["other", "other", "new"])
                self.assertNotEqual((await self.client.get_step(job))["status"], "SKIPPED")

    async def test_calls_a_function_for_auth_without_the_variables_of_the_caller(self):
        name, seen = contextvars.ContextVar("name", default=None), []
        name.set("alice")
        async with sutra.create_async_client(auth=lambda: seen.append(name.get()) or "key") as client:
            with suppress(sutra.CallError):
                await client.enqueue(self.channel, 1)
        self.assertEqual(set(seen), {None})

    async def test_refuses_an_async_function_for_auth_or_headers(self):
        class Source:
            async def __call__(self):
                return {}

        for option in ("auth", "headers"):
            with self.assertRaisesRegex(ValueError, f"{option} must not be an async"):
                sutra.AsyncClient(URL, **{option: Source()})
            with mock.patch.dict(os.environ, ENGINE_API_KEY="key"), self.assertRaisesRegex(ValueError, option):
                sutra.create_async_client(**{option: Source().__call__})

    async def test_keeps_the_order_of_debounced_jobs_past_a_cancelled_one(self):
        calls = self.enqueue_at_once(self.client, 20, delay="PT1H", debounce=sutra.Debounce("A"))
        await asyncio.sleep(0)
        calls.pop(5).cancel()
        statuses = [(await self.client.get_step(job))["status"] for job in await asyncio.gather(*calls)]
        self.assertEqual([status == "SKIPPED" for status in statuses], [True] * 18 + [False])

    async def test_stops_following_when_it_is_cancelled(self):
        self.work(lambda _, context: context.publish(1) or context.aborted.wait(PATIENCE))
        job = await self.client.enqueue(self.channel, 1, timeout="PT3S", max_attempts=1)
        events = self.client.follow(job)
        first = await anext(events)
        with self.assertRaises(asyncio.TimeoutError):
            await asyncio.wait_for(anext(events), 0.01)
        self.assertEqual([each["type"] async for each in self.client.follow(job, after=first["id"])][-1], "ended")

    async def test_serves_several_loops_and_a_forked_process_and_keeps_no_loop(self):
        loops = weakref.WeakSet()

        async def add_jobs():
            loops.add(asyncio.get_running_loop())
            return [job.id for job in await asyncio.gather(*self.enqueue_at_once(self.client, 20))]

        for _ in range(2):
            lists = await asyncio.gather(*(asyncio.to_thread(asyncio.run, add_jobs()) for _ in range(3)))
            self.assertEqual(len(set().union(*lists)), 60)
        child = multiprocessing.get_context("fork").Process(target=lambda: asyncio.run(add_jobs()), daemon=True)
        child.start()
        child.join(PATIENCE)
        gc.collect()
        self.assertEqual((child.exitcode, len(loops)), (0, 0))

    async def test_calls_a_function_for_headers_off_the_loop_with_the_variables_of_the_caller(self):
        name, seen = contextvars.ContextVar("name"), []

        def headers():
            seen.append((name.get(), threading.current_thread() is threading.main_thread()))
            return {}

        async with sutra.create_async_client(headers=headers) as client:
            for each in "ab":
                name.set(each)
                await client.enqueue(self.channel, 1)
        self.assertEqual(seen, [("a", False), ("b", False)])


if __name__ == "__main__":
    unittest.main()
