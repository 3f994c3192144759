"""`Worker.serve` against the engine that serve.test.ts has started."""

import asyncio
import contextvars
import json
import os
import queue
import signal
import subprocess
import sys
import threading
import time
import unittest
import uuid
from urllib.request import Request, urlopen

import sutra

URL = os.environ["ENGINE_URL"]
PATIENCE = 60


def read(path, body=None):
    with urlopen(Request(URL + path, body, {"content-type": "application/json"})) as answer:
        return json.load(answer)


class WithJobs(unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        self.client, self.channel = sutra.Client(URL), f"c-{uuid.uuid4()}"
        self.addCleanup(self.client.close)

    def worker(self, handler, **options):
        worker = sutra.Worker({self.channel: handler}, base_url=URL, **{"transport": "poll", **options})
        self.addCleanup(worker.stop)
        return worker

    def serve(self, worker):
        serving = asyncio.create_task(worker.serve())

        async def end():
            worker.stop()
            await asyncio.wait([serving])

        self.addAsyncCleanup(end)
        return serving

    def enqueue(self, body=None):
        return asyncio.to_thread(self.client.enqueue, self.channel, body, retry=1)

    def result(self, job):
        return asyncio.to_thread(self.client.wait_for_result, job, "PT1M")

    async def failure(self):
        job = await self.enqueue()
        with self.assertRaises(sutra.StepFailedError):
            await self.result(job)
        return read(f"/sutra/external-tasks/{job.id}")


class ServeTest(WithJobs):
    def gate(self):
        """Returns a handler that waits for `self.opened`."""
        self.begun, self.opened, self.cleaned = asyncio.Event(), asyncio.Event(), asyncio.Event()

        async def handle(*_):
            self.begun.set()
            try:
                return await self.opened.wait()
            finally:
                await asyncio.sleep(0)
                self.cleaned.set()

        return handle

    def assert_given_back(self, job):
        task = read(f"/sutra/external-tasks/{job.id}")
        self.assertEqual((self.client.get_step(job)["status"], task["retries"], task["lastError"]), ("QUEUED", 1, None))

    async def test_runs_async_handlers_on_its_loop_and_others_in_threads(self):
        variable = contextvars.ContextVar("name")
        variable.set("shop")

        def plain(task, context):
            is_main = threading.current_thread() is threading.main_thread()
            return [is_main, variable.get(), context.idempotency_key == task.idempotency_key]

        async def awaited(task, context):
            return plain(task, context)

        worker = self.worker(lambda task, context: (awaited if task.body else plain)(task, context))
        events = asyncio.Queue()
        worker.on("completed", events.put)
        worker.on("task", events.put)()
        self.serve(worker)
        for is_async in (True, False):
            self.assertEqual(await self.result(await self.enqueue(is_async)), [is_async, "shop", True])
            self.assertEqual((await events.get()).outcome, "ACCEPTED")

    async def test_needs_no_thread_for_an_async_handler_and_shares_no_variables_between_tasks(self):
        variable, begun, opened = contextvars.ContextVar("body", default=None), asyncio.Queue(), asyncio.Event()

        async def handle(task, _):
            begun.put_nowait(variable.get())
            variable.set(task.body)
            await opened.wait()

        jobs = self.client.enqueue_many(self.channel, [{"input": n} for n in range(100)])
        thread_count = threading.active_count()
        self.serve(self.worker(handle, transport="stream", concurrency=50))
        self.assertEqual([await begun.get() for _ in range(50)], [None] * 50)
        self.assertLess(threading.active_count(), thread_count + 20)
        opened.set()
        self.assertEqual([await begun.get() for _ in range(50)], [None] * 50)
        await self.result(jobs[-1])

    async def test_drains_when_it_is_cancelled_or_stopped_on_its_loop(self):
        for is_cancelled in (True, False):
            self.channel += "x"
            worker = self.worker(self.gate())
            serving, job = self.serve(worker), await self.enqueue()
            await self.begun.wait()
            (serving.cancel if is_cancelled else worker.stop)()
            await asyncio.sleep(0)
            self.opened.set()
            await asyncio.wait([serving])
            self.assertEqual((serving.cancelled(), self.client.get_step(job)["status"]), (is_cancelled, "SUCCEEDED"))

    async def test_gives_its_tasks_back_at_a_second_cancellation(self):
        serving = self.serve(self.worker(self.gate(), concurrency=1, drain_timeout="PT1H", abort_grace="PT1M"))
        job = await self.enqueue()
        await self.begun.wait()
        for _ in range(2):
            serving.cancel()
            await asyncio.sleep(0)
        await asyncio.wait([serving])
        self.assertTrue(self.cleaned.is_set())
        self.assert_given_back(job)

    async def test_spends_no_attempt_when_the_loop_ends_under_a_handler(self):
        async def main():
            self.serving = asyncio.create_task(self.worker(self.gate(), concurrency=1).serve())
            await self.begun.wait()

        job = await self.enqueue()
        await asyncio.to_thread(asyncio.run, main())
        self.assert_given_back(job)

    async def test_returns_if_it_was_stopped_before_it_began(self):
        worker = self.worker(self.gate())
        worker.stop()
        await worker.serve()
        self.assertEqual(signal.getsignal(signal.SIGTERM), signal.SIG_DFL)

    async def test_drains_before_sigterm_ends_the_process(self):
        program = f"""
import asyncio, signal, sutra
async def handle(task, context):
    signal.raise_signal(signal.SIGTERM)
    return await asyncio.sleep(0.1, "done")
asyncio.run(sutra.Worker({{{self.channel!r}: handle}}, base_url={URL!r}).serve())"""
        job = await self.enqueue()
        self.assertEqual(subprocess.run([sys.executable, "-c", program], timeout=PATIENCE).returncode, -signal.SIGTERM)
        self.assertEqual(self.client.get_step(job)["result"], "done")

    async def test_cancels_a_handler_and_answers_a_query_on_a_stream(self):
        async def on_main_thread(_):
            return threading.current_thread() is threading.main_thread()

        worker = self.worker(self.gate(), transport="stream", queries={"where": on_main_thread})
        self.serve(worker)
        job = await self.enqueue()
        await self.begun.wait()
        await asyncio.to_thread(self.client.cancel_job, job)
        await self.cleaned.wait()
        instance_id = await asyncio.to_thread(self.client.start, "idle")
        answer = await asyncio.to_thread(read, f"/sutra/instances/{instance_id}/queries/where", b"{}")
        self.assertIs(answer["result"], True)

    async def test_extends_its_locks_and_is_unhealthy_while_the_loop_is_blocked(self):
        events = queue.Queue()

        async def block(_, context):
            first_end = context.lock_expires_at
            error = events.get(timeout=PATIENCE).error
            while context.lock_expires_at[:19] <= first_end[:19]:
                time.sleep(0.05)
            return [str(error), worker.health().healthy]

        worker = self.worker(block, lock_duration="PT9S", unhealthy_after="PT1S")
        worker.on("unhealthy", events.put)
        self.serve(worker)
        why, is_healthy = await self.result(await self.enqueue())
        self.assertIn("the event loop is blocked", why)
        self.assertFalse(is_healthy)

    async def test_frees_a_slot_before_the_result_is_reported(self):
        begun, may_report = asyncio.Queue(), threading.Event()

        def stringify(value):
            if "completionId" in value:
                may_report.wait(PATIENCE)
            return json.dumps(value)

        jobs = [await self.enqueue(n) for n in range(3)]
        worker = self.worker(lambda task, _: begun.put(task.body), concurrency=1, stringify=stringify)
        self.serve(worker)
        self.assertEqual([await begun.get(), await begun.get(), worker.health().in_flight], [0, 1, 2])
        may_report.set()
        await self.result(jobs[2])

    async def test_outlives_a_handler_that_exits_and_warns_of_a_blocking_call(self):
        async def handle(_, context):
            context.progress(1)
            sys.exit(3)

        self.serve(self.worker(handle))
        with self.assertLogs("sutra") as logs:
            self.assertEqual((await self.failure())["lastError"], "SystemExit: 3")
        self.assertIn("asyncio.to_thread", logs.output[0])

    async def test_names_the_last_error_when_it_is_not_ready(self):
        worker, failures = self.worker(self.gate(), lock_duration="P9D"), asyncio.Queue()
        worker.on("poll-failed", failures.put)
        self.serve(worker)
        await failures.get()
        with self.assertRaisesRegex(TimeoutError, "max-lock-duration"):
            await worker.ready("PT0S")
        self.assertIsNotNone(worker.health().failing_since)

    async def test_has_a_client_that_decides_and_returns_the_key_of_a_job(self):
        self.assertEqual(self.client.decide("risk", {"amount": 2}), 4)
        self.assertEqual(self.client.enqueue(self.channel, 1, idempotency_key="K").idempotency_key, "K")
        self.assertRaisesRegex(ValueError, "write PT30M", self.client.enqueue, self.channel, 1, delay="P30M")

    async def test_sends_causes_and_the_members_of_groups_as_it_sends_stacks(self):
        cause = OSError("mailbox is full")
        if sys.version_info >= (3, 11):
            cause = ExceptionGroup("mirrors", [cause])  # noqa: F821

        async def handle(*_):
            raise sutra.RetryableError("no mail was sent") from cause

        for send_stacks in (True, False):
            self.channel += "x"
            self.serve(self.worker(handle, send_stacks=send_stacks))
            task = await self.failure()
            self.assertEqual((task["lastError"], "mailbox is full" in str(task)), ("no mail was sent", send_stacks))


if __name__ == "__main__":
    unittest.main()
