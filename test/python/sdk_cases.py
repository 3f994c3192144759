"""The Python SDK against the engine that sdk.test.ts has started. That file runs each test here as one of its own."""

import asyncio
import base64
import contextvars
import json
import logging
import multiprocessing
import os
import queue
import sys
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone
from http.server import BaseHTTPRequestHandler, HTTPServer, ThreadingHTTPServer
from urllib.error import HTTPError
from urllib.request import Request, urlopen

import sutra

URL, KEY, RELEASE = (os.environ[name] for name in ("ENGINE_URL", "KEY", "RELEASE"))
PATIENCE = 60


class SdkTest(unittest.TestCase):
    def setUp(self):
        self.client = sutra.Client(URL, auth=KEY)
        self.addCleanup(self.client.close)
        self.events = {name: queue.Queue() for name in ("task", "completed", "failed", "lock-lost", "stopped")}

    def work(self, channel, handler, **options):
        worker = sutra.Worker({channel: handler}, base_url=URL, **{"auth": KEY, "transport": "poll", **options})
        for name, events in self.events.items():
            worker.on(name, events.put)
        self.addCleanup(worker.stop)
        worker.start()
        return worker

    def next(self, name):
        return self.events[name].get(timeout=PATIENCE)

    def test_runs_a_job_once_for_each_key(self):
        self.work("double@1", lambda task, _: task.body * 2)
        job = self.client.enqueue("double@1", 2**70, idempotency_key="J-1", timeout=timedelta(minutes=1))
        self.assertEqual(self.client.wait_for_result(job), 2**71)
        with self.assertRaises(sutra.CallError) as refused:
            self.client.enqueue("double@1", 1, idempotency_key="J-1")
        self.assertEqual(refused.exception.code, "SUTRA.INBOUND.KEY_REUSED")
        again = self.client.enqueue("double@1", 2**70, idempotency_key="J-1")
        self.assertEqual((again.id, again.duplicate), (job.id, True))
        self.assertEqual(self.client.get_run(job.run_id)["status"], "SUCCEEDED")

    def test_warns_once_of_a_mistake_that_two_threads_make_at_once(self):
        is_logging, may_go_on = threading.Event(), threading.Event()

        def hold_first_line(_record):
            if not is_logging.is_set():
                is_logging.set()
                may_go_on.wait(PATIENCE)
            return True

        def ask(step):
            sutra.list_instances(self.client, element_id=step)

        logging.getLogger("sutra").addFilter(hold_first_line)
        self.addCleanup(logging.getLogger("sutra").removeFilter, hold_first_line)
        with self.assertLogs("sutra") as logs, ThreadPoolExecutor() as pool:
            first = pool.submit(ask, "nowhere")
            self.assertTrue(is_logging.wait(PATIENCE))
            for step in ("nowhere", "elsewhere", "elsewhere"):
                ask(step)
            may_go_on.set()
            first.result()
        self.assertEqual(len(logs.output), 2, logs.output)
        self.assertIn("elsewhere", logs.output[0])
        self.assertIn("nowhere", logs.output[1])

    def counting_client(self):
        """Returns a client, and a list that gets an entry for each of its requests."""
        requests = []
        client = sutra.Client(URL, auth=KEY, headers=lambda: requests.append(None) or {})
        self.addCleanup(client.close)
        return client, requests

    def proxied_client(self, on_batch="pass"):
        """Returns a client and the paths of its requests.

        Its proxy can lose or refuse the first batch, or divert it to a channel that replies.
        """
        paths = []

        class Proxy(BaseHTTPRequestHandler):
            def do_POST(self):
                is_first_batch = self.path.endswith("/batch") and self.path not in paths
                paths.append(self.path)
                body = self.rfile.read(int(self.headers["content-length"]))
                if is_first_batch and on_batch == "refuse":
                    self.send_error(404)
                    return
                if is_first_batch and on_batch == "divert":
                    body = body.replace(b"/orders", b"/labels")
                try:
                    answer = urlopen(Request(URL + self.path, body, dict(self.headers)))
                except HTTPError as error:
                    answer = error
                with answer:
                    if not (is_first_batch and on_batch == "lose"):
                        self.send_response(answer.status)
                        for header in answer.headers.items():
                            self.send_header(*header)
                        self.end_headers()
                        self.wfile.write(answer.read())

        class Server(ThreadingHTTPServer):
            request_queue_size = 64

        server = Server(("127.0.0.1", 0), Proxy)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        return sutra.create_client(base_url=f"http://127.0.0.1:{server.server_port}", auth=KEY), paths

    def test_gives_each_thread_its_own_answer_whatever_happens_to_their_batch(self):
        for on_batch in ("pass", "lose", "refuse"):
            client, paths = self.proxied_client(on_batch)
            with ThreadPoolExecutor(16) as threads:
                sent = list(threads.map(client.send, ["/orders"] * 64, range(64)))
            self.assertIn("/sutra/messages/batch", paths)
            orders = [self.client.get_instance(each.instance_id)["variables"]["order"] for each in sent]
            self.assertEqual(orders, list(range(64)))
            self.assertFalse(any(each.duplicate for each in sent))

    def test_keeps_the_bytes_of_a_reply_that_comes_in_a_batch(self):
        for label in (b"\x89PNG\xff\x00", b"\xef\xbb\xbfwith a byte order mark", "café".encode()):
            client, _ = self.proxied_client("divert")
            with ThreadPoolExecutor(16) as threads:
                sent = list(threads.map(client.send, ["/orders"] * 64, [base64.b64encode(label).decode()] * 64))
            self.assertEqual({each.reply for each in sent}, {None, label})

    def test_refuses_only_the_bad_jobs_of_a_shared_request(self):
        client, paths = self.proxied_client()
        with ThreadPoolExecutor(16) as threads:
            calls = [threads.submit(client.enqueue, "shared", n, max_attempts=n % 2) for n in range(64)]
        self.assertIn("/sutra/jobs/batch", paths)
        self.assertEqual({call.exception().code for call in calls[::2]}, {"SUTRA.HTTP.FIELD_INVALID"})
        self.assertEqual(len({call.result().id for call in calls[1::2]}), 32)

    def test_sends_alone_from_one_thread_or_to_a_channel_that_replies(self):
        client, paths = self.proxied_client()
        for n in range(3):
            client.send("/orders", n)
        with ThreadPoolExecutor(8) as threads:
            sent = list(threads.map(lambda n: client.send("/quotes", {"count": n}), range(32)))
        self.assertEqual([each.reply["price"] for each in sent], list(range(0, 96, 3)))
        self.assertEqual(paths, ["/orders"] * 3 + ["/quotes"] * 32)

    def test_refuses_batches_if_each_call_may_have_its_own_headers(self):
        with self.assertRaisesRegex(ValueError, "batch_sends cannot be combined with a function as headers"):
            sutra.create_client(batch_sends=True, headers=lambda: {})
        client = sutra.create_client(headers=lambda: {"authorization": f"Bearer {KEY}"})
        self.assertFalse(client.send("/orders", 1).duplicate)

    def run_forked(self, function, count):
        """Calls the function in `count` forked processes, with the number of each. All must succeed."""
        fork = multiprocessing.get_context("fork")
        children = [fork.Process(target=function, args=(n,), daemon=True) for n in range(count)]
        for child in children:
            child.start()
        for child in children:
            child.join(PATIENCE / 3)
            self.assertEqual(child.exitcode, 0)

    def test_gives_each_forked_process_its_own_reply(self):
        together = multiprocessing.get_context("fork").Barrier(4)

        def ask(count):
            together.wait()
            self.assertEqual(self.client.send("/quotes", {"count": count}).reply, {"price": count * 3})

        for _ in range(10):
            # This leaves an idle connection, which the children inherit.
            self.client.send("/quotes", {"count": 0})
            self.run_forked(ask, 4)

    def test_does_not_wait_for_the_threads_of_its_parent_after_a_fork(self):
        client, ended = sutra.create_client(auth=KEY), threading.Event()

        def enqueue(n):
            client.enqueue("forked", n, delay="PT1H", debounce=sutra.Debounce("same") if n == 7 else None)

        def repeat(n):
            while not ended.is_set():
                enqueue(n)

        # The first call imports modules, and Python cannot finish an import that a fork has interrupted.
        enqueue(0)
        with ThreadPoolExecutor(8) as threads:
            threads.map(repeat, range(8))
            try:
                for _ in range(3):
                    self.run_forked(enqueue, 8)
            finally:
                ended.set()

    def test_renews_a_token_once_after_a_fork_during_its_parents_renewal(self):
        parent, is_renewing, may_go_on, renewals = os.getpid(), threading.Event(), threading.Event(), []

        def token():
            renewals.append(os.getpid())
            if os.getpid() == parent:
                is_renewing.set()
                may_go_on.wait(PATIENCE)
            else:
                # The child's renewal is slow too, so that its other threads have to wait for it.
                time.sleep(0.2)
            return KEY

        def call_in_threads(_):
            with ThreadPoolExecutor(4) as threads:
                list(threads.map(client.find_instances, "abcd"))
            self.assertEqual(renewals, [parent, os.getpid()])

        client = sutra.Client(URL, auth=token)
        threading.Thread(target=client.find_instances, args=("a",)).start()
        self.addCleanup(may_go_on.set)
        self.assertTrue(is_renewing.wait(PATIENCE))
        self.run_forked(call_in_threads, 1)

    def test_adds_a_list_of_jobs_and_tells_the_outcome_of_each(self):
        client, requests = self.counting_client()
        self.assertEqual(client.enqueue_many("listed", []), [])
        for item, kind in (({"data": 1}, TypeError), ({"input": 1, "delay": "soon"}, ValueError)):
            self.assertRaisesRegex(kind, "item 1", client.enqueue_many, "listed", [{"input": 1}, item])
        first = client.enqueue("listed", 0, idempotency_key="L")
        jobs = client.enqueue_many("listed", [{"input": 0, "idempotency_key": "L"}, *[{"input": 1}] * 101])
        self.assertEqual((len(requests), len({job.id for job in jobs})), (3, 102))
        self.assertEqual(jobs[0], sutra.Enqueued(first.id, first.run_id, True))
        with self.assertRaisesRegex(sutra.BulkError, "2 of 3 items were accepted; item 1 failed") as raised:
            client.enqueue_many("listed", [{"input": 1}, {"input": 2, "max_attempts": 0}, {"input": 3}])
        self.assertEqual(raised.exception.outcomes[1].code, "SUTRA.HTTP.FIELD_INVALID")
        self.assertEqual(client.get_step(raised.exception.outcomes[2])["status"], "QUEUED")
        debounced = [{"input": n, "delay": "PT0S", "debounce": sutra.Debounce(key)} for n, key in enumerate("aba")]
        statuses = [client.get_step(job)["status"] for job in client.enqueue_many("listed", debounced)]
        self.assertEqual([status == "SKIPPED" for status in statuses], [True, False, False])

    def test_sends_a_list_of_messages(self):
        client, requests = self.counting_client()
        sent = client.send_many("/orders", [{"body": n % 3, "idempotency_key": f"order-{n % 3}"} for n in range(4)])
        # The engine takes a batch in any order, so either message with the repeated key can be the duplicate.
        duplicates = [index for index, each in enumerate(sent) if each.duplicate]
        self.assertIn(duplicates, ([0], [3]))
        self.assertEqual((len(requests), sent[0].instance_id), (1, sent[3].instance_id))
        self.assertEqual(client.get_instance(sent[2].instance_id)["variables"]["order"], 2)
        quotes = client.send_many("/quotes", [{"body": {"count": n}} for n in range(3)])
        self.assertEqual([quote.reply["price"] for quote in quotes], [0, 3, 6])
        with self.assertRaises(sutra.BulkError) as raised:
            client.send_many("/nowhere", [{"body": 1}] * 3)
        self.assertEqual(raised.exception.outcomes[1:], [None, None])
        self.assertRegex(str(raised.exception), 'ROUTE_UNKNOWN: there is no route "/nowhere"$')

    def test_publishes_waits_without_an_attempt_and_follows(self):
        tokens = [f"t{index}" for index in range(200)] + ["é" * 10_000] * 3

        def speak(task, context):
            if task.attempts == 1:
                context.publish("dropped")
                raise sutra.RetryableError("429", retry_after=0.05, uses_attempt=False)
            self.assertRaises(ValueError, context.publish, "x" * 70_000)
            for token in tokens:
                context.publish(token)
            return sutra.replace_unstorable({"a\0": ["b\ud83d", "\U0001f600", 1]})

        self.work("speak", speak)
        job = self.client.enqueue("speak", 1, max_attempts=1)
        events = list(self.client.follow(job))
        types = [event["type"] for event in events]
        self.assertEqual(types, ["published", "attemptFailed", *["published"] * len(tokens), "ended"])
        self.assertEqual([event["value"] for event in events[2:-1]], tokens)
        self.assertLess(len({event["id"].split("-")[1] for event in events}), 12)
        self.assertEqual(self.client.wait_for_result(job), {"a\ufffd": ["b\ufffd", "\U0001f600", 1]})
        self.assertEqual(list(self.client.follow(job.id, after=events[-3]["id"])), events[-2:])
        self.assertEqual(list(self.client.follow(job, after=events[-1]["id"])), [])
        with self.assertRaisesRegex(sutra.CallError, "SUTRA.EVENTS.NOT_FOUND"):
            next(self.client.follow(job.run_id))

    def test_learns_of_a_cancellation_when_it_publishes(self):
        def speak(_, context):
            while True:
                context.publish(".")
                time.sleep(0.01)

        self.work("endless", speak)
        job = self.client.enqueue("endless", 1)
        events = self.client.follow(job)
        next(events)
        self.client.cancel_job(job)
        self.assertEqual(list(events)[-1]["status"], "CANCELLED")
        self.assertEqual(self.next("lock-lost").error.why, "cancelled")

    def test_finds_a_declared_channel_by_the_module_of_the_client(self):
        placed = self.client.enqueue("once@1", 1, delay="P1D")
        self.assertEqual(self.client.cancel_job(placed)["policy"]["effect"], "once")
        with self.assertRaisesRegex(sutra.CallError, "is declared in acme/shop"):
            self.client.enqueue("once@1", 1, module="other")
        shop = sutra.Client(URL, auth=KEY, tenant="acme", module="shop")
        self.addCleanup(shop.close)
        self.assertEqual(shop.cancel_job(shop.enqueue("once@1", 1, delay="P1D"))["policy"]["effect"], "once")

    def test_finds_completes_signals_and_cancels(self):
        instance_id = self.client.start("review", business_key="R/1")
        self.assertEqual([found["id"] for found in self.client.find_instances("R/1")["instances"]], [instance_id])
        self.assertEqual(self.client.find_instances("R/1", ended_after="2000-01-01T00:00:00Z")["instances"], [])
        with self.assertRaisesRegex(sutra.CallError, "no end"):
            self.client.find_instances("R/1", ends="nowhere")
        [listed] = sutra.list_instances(self.client, ids=[instance_id], stuck=False, waits=True)["instances"]
        step = f"review/{listed['waitsAt'][0][0]['elementId']}"
        self.assertEqual(len(sutra.list_instances(self.client, key="R/1", element_id=step)["instances"]), 1)
        self.assertEqual(sutra.list_instances(self.client, ids=[])["instances"], [])
        with self.assertLogs("sutra", "WARNING"):
            self.assertIn("nowhere", sutra.list_instances(self.client, element_id="nowhere")["warnings"][0])
        [task] = self.client.list_user_tasks(instance_id=instance_id, assigned=False)["userTasks"]
        self.assertEqual(self.client.get_user_task(task["id"])["elementId"], "approve")
        self.client.complete_user_task(task["id"], {"approved": True})
        self.assertEqual(self.client.send_signal("go", {"at": 9})["instances"], 1)
        variables = self.client.wait_for_instance(instance_id)["variables"]
        self.assertEqual((variables["approved"], variables["news"]), (True, {"at": 9}))
        self.assertEqual(self.client.cancel_instance(self.client.start("review"))["status"], "terminated")
        revealed = self.client.reveal_instance(self.client.start("review", {"n": 1}), "ticket 4711")
        self.assertEqual(revealed["variables"]["n"], 1)
        cancelled = self.client.cancel_instance(self.client.start("review"), compensate=True)
        self.assertEqual(cancelled["status"], "terminated")

    def test_gives_a_replaced_job_the_result_of_the_later_one(self):
        first = self.client.enqueue("index", 1, delay="PT1H", debounce=sutra.Debounce("A", timedelta(hours=2)))
        self.client.enqueue("index", 2, delay="PT0S", debounce=sutra.Debounce("A"))
        self.work("index", lambda task, _: task.body)
        self.assertEqual(self.client.wait_for_result(first), 2)

    def test_replaces_moves_and_cancels_a_job_by_its_key(self):
        client, keyed = self.client, {"delay": "PT1H", "replace": sutra.Replace("A")}
        first, second = client.enqueue("remind", 1, **keyed), client.enqueue("remind", 2, **keyed)
        self.assertEqual(second.previous, {"outcome": "REPLACED", "job": {"id": first.id, "runId": first.run_id}})
        self.assertEqual(sutra.cancel_waiting_job(client, "remind", "A", idempotency_key="c")["outcome"], "CANCELLED")
        third = client.enqueue("remind", 3, **keyed)
        self.assertTrue(sutra.cancel_waiting_job(client, "remind", "A", idempotency_key="c")["duplicate"])
        self.assertRaises(TypeError, sutra.move_waiting_job, client, "remind", "A")
        self.assertEqual(sutra.move_waiting_job(client, "remind", "A", delay=timedelta(0))["outcome"], "MOVED")
        self.work("remind", lambda task, _: task.body)
        self.assertEqual(client.wait_for_result(third), 3)
        self.assertEqual(sutra.cancel_waiting_job(client, "remind", "A")["outcome"], "BEGUN")

    def test_keeps_the_order_in_which_threads_add_debounced_jobs(self):
        has_begun, has_later_job = threading.Event(), threading.Event()

        def hold_the_first_call():
            if not has_begun.is_set():
                has_begun.set()
                has_later_job.wait(0.5)
            return {}

        client = sutra.Client(URL, auth=KEY, headers=hold_the_first_call)
        self.addCleanup(client.close)
        options = {"delay": "PT0S", "debounce": sutra.Debounce("A")}
        first = threading.Thread(target=lambda: client.enqueue("ordered", 1, **options))
        first.start()
        has_begun.wait(PATIENCE)
        last = client.enqueue("ordered", 2, **options)
        has_later_job.set()
        first.join()
        self.work("ordered", lambda task, _: task.body)
        self.assertEqual(client.wait_for_result(last), 2)

    def test_does_not_retry_work_whose_result_is_too_large(self):
        self.work("huge", lambda *_: "x" * 20_000_000)
        job = self.client.enqueue("huge", None)
        self.assertEqual(self.next("failed").status, "TERMINAL")
        self.assertIn("TOO_LARGE", self.client.get_step(job)["lastError"])

    def test_drops_no_option_and_no_value_in_silence(self):
        with self.assertRaisesRegex(TypeError, "job_id"):
            self.client.enqueue("lossy", 1, job_id="J")
        for value in (float("nan"), {1}, object()):
            with self.assertRaises((TypeError, ValueError)):
                self.client.enqueue("lossy", {"value": value}, idempotency_key="lost")
        with urlopen(Request(f"{URL}/sutra/runs?name=lossy", headers={"authorization": f"Bearer {KEY}"})) as answer:
            self.assertEqual(json.load(answer)["runs"], [])
        with self.assertLogs("sutra") as logs:
            self.client.enqueue("lossy", 1, after_status="FAILED")
            self.work("lossy", lambda *_: {"ratio": float("inf")}).on("complete", print)
        self.assertRegex(" ".join(logs.output), "after_status has no effect.*no event 'complete'")
        self.assertEqual(self.next("failed").status, "TERMINAL")

    def test_sends_a_stack_unless_it_is_told_not_to(self):
        for channel, options in (("stack", {}), ("no-stack", {"send_stacks": False})):
            self.work(channel, lambda *_: int("x"), **options)
            job = self.client.enqueue(channel, None, max_attempts=1)
            self.assertEqual(self.next("failed").status, "TERMINAL")
            request = Request(f"{URL}/sutra/external-tasks/{job.id}", headers={"authorization": f"Bearer {KEY}"})
            with urlopen(request) as answer:
                self.assertEqual("Traceback" in (json.load(answer)["lastErrorDetails"] or ""), not options)

    def test_hands_the_trace_of_a_request_to_the_handler(self):
        trace = {"traceparent": "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"}
        client = sutra.Client(URL, auth=KEY, headers=lambda: trace)
        self.addCleanup(client.close)
        self.work("traced", lambda task, _: dict(task.headers))
        self.assertEqual(client.wait_for_result(client.enqueue("traced", None)), trace)

    def test_sends_messages_and_starts_processes(self):
        first = self.client.send("/quotes", {"count": 2}, idempotency_key="Q-1")
        self.assertEqual((first.reply, first.duplicate), ({"price": 6}, False))
        self.assertTrue(self.client.send("/quotes", {"count": 2}, idempotency_key="Q-1").duplicate)
        self.work("plain", lambda task, _: sutra.TaskResult(f"größe {task.body['n']}", "text/plain"))
        instance = self.client.wait_for_instance(self.client.start("plain", {"n": 1}, business_key="B-1"))
        self.assertEqual((instance["status"], instance["variables"]["result"]), ("completed", "größe 1"))

    def test_raises_what_the_engine_refuses_and_ends_a_wait(self):
        with self.assertRaises(sutra.CallError) as raised:
            self.client.start("no/such")
        self.assertEqual((raised.exception.code, raised.exception.status), ("SUTRA.PROCESS.NOT_FOUND", 404))
        with self.assertRaisesRegex(sutra.CallError, 'FIELD_UNKNOWN: field "retry.atempts"') as raised:
            self.client.enqueue("nobody", None, retry={"atempts": 1})
        self.assertNotIn("upgrade", str(raised.exception))
        with self.assertRaises(TimeoutError):
            self.client.wait_for_result(self.client.enqueue("nobody", None), "PT0.05S")
        with self.assertRaisesRegex(ValueError, "lock_duration must be"):
            sutra.Worker({"a": print}, base_url=URL, lock_duration=30)

    def test_classifies_foreign_errors_and_survives_a_faulty_classifier(self):
        def handler(task, _):
            return {"key": lambda: {}["x"], "value": lambda: int("x"), "nan": lambda: float("nan")}[task.body]()

        def classify(error):
            if isinstance(error, KeyError):
                return sutra.NonRetryableError("no such key")
            raise RuntimeError("the classifier is broken")

        self.work("classify", handler, classify=classify)
        for body, message in (("key", "no such key"), ("nan", "cannot be written as JSON")):
            with self.assertRaisesRegex(sutra.StepFailedError, message):
                self.client.wait_for_result(self.client.enqueue("classify", body))
            self.assertEqual(self.next("failed").status, "TERMINAL")
        job = self.client.enqueue("classify", "value")
        self.assertEqual(self.next("failed").status, "PENDING")
        self.assertEqual(self.client.get_step(job)["status"], "RETRY_SCHEDULED")

    def test_warns_once_of_errors_that_do_not_decide_the_retry(self):
        async def fail(error):
            raise error

        async def handler(task, _):
            inner = {"final": sutra.NonRetryableError, "plain": sutra.RetryableError}.get(task.body)
            if inner is None:
                raise KeyError("PRIVATE")
            if not hasattr(asyncio, "TaskGroup"):  # Python 3.10
                raise RuntimeError from inner("PRIVATE")
            async with asyncio.TaskGroup() as group:
                group.create_task(fail(inner("PRIVATE")))

        self.work("ignored", handler, classify=lambda error: isinstance(error, KeyError) and {"retryable": False})
        with self.assertLogs("sutra", "WARNING") as logs:
            for body in ("plain", "final", "final", "key", "key"):
                job = self.client.enqueue("ignored", body)
                while (failed := self.next("failed")).task.id != job.id:
                    pass
                self.assertEqual(failed.status, "PENDING")
        grouped, classified = (line for line in logs.output if "ordinary failure" in line)
        self.assertIn("a NonRetryableError is inside an exception group", grouped)
        self.assertIn("classify returned a value of the type dict", classified)
        self.assertNotIn("PRIVATE", grouped + classified)

    def test_registers_leases_a_credential_and_retries_only_a_known_failure(self):
        def charge(task, context):
            self.assertEqual(context.credential("api"), "the key of the bank")
            if task.attempts == 1:
                raise sutra.RetryableError("busy", outcome="failed", code="BUSY")
            raise ConnectionResetError

        self.work("charge@1", charge, release=RELEASE)
        self.client.start("charge")
        first, second = self.next("failed"), self.next("failed")
        self.assertEqual((first.status, first.receipt["status"], second.status), ("PENDING", "failed", "TERMINAL"))
        self.assertIsInstance(second.error, ConnectionResetError)

    def test_cancels_a_coroutine_when_it_stops_and_does_not_unlock_work_that_must_not_run_twice(self):
        async def forever(_task, _context):
            await asyncio.Event().wait()

        worker = self.work("once@1", forever, drain_timeout="PT0S", abort_grace="PT1M")
        instance_id = self.client.start("once")
        self.next("task")
        worker.stop()
        self.assertIsInstance(self.next("lock-lost").error, sutra.DrainError)
        self.assertEqual([task["state"] for task in self.client.get_instance(instance_id)["openTasks"]], ["failed"])

    def test_tells_of_a_task_that_it_gives_back_without_waiting_for_the_engine(self):
        job, statuses = self.client.enqueue("given-back", None), []
        options = {"drain_timeout": "PT0S", "abort_grace": "PT1M"}
        worker = self.work("given-back", lambda _, context: context.aborted.wait() and int("x"), **options)
        worker.on("lock-lost", lambda _: statuses.append(self.client.get_step(job)["status"]))
        self.next("task")
        worker.stop()
        self.assertEqual([*statuses, self.client.get_step(job)["status"]], ["RUNNING", "QUEUED"])

    def test_aborts_a_handler_at_the_deadline_of_its_attempt(self):
        self.work(
            "slow", lambda _, context: context.aborted.wait() and context.raise_if_aborted(), lock_duration="PT1M"
        )
        self.client.enqueue("slow", None, timeout=os.environ["KEPT_LOCK"], max_attempts=1)
        self.assertIsInstance(self.next("lock-lost").error, sutra.DeadlineError)

    def test_replaces_a_poll_loop_that_stands_still(self):
        calls = []

        def headers():
            calls.append(1)
            return threading.Event().wait() if len(calls) == 1 else {}

        short = {"poll_timeout": "PT0S", "poll_margin": "PT0.5S", "max_backoff": "PT0.1S"}
        worker = self.work("idle", print, headers=headers, **short)
        self.assertTrue(worker.wait_ready("PT1M"))

    def test_gets_a_token_by_client_credentials(self):
        asked = []

        class Provider(BaseHTTPRequestHandler):
            def do_POST(self):
                asked.append((self.headers["authorization"], self.rfile.read(int(self.headers["content-length"]))))
                self.send_response(200)
                self.end_headers()
                self.wfile.write(json.dumps({"access_token": KEY, "expires_in": 3600}).encode())

        with HTTPServer(("127.0.0.1", 0), Provider) as server:
            threading.Thread(target=server.handle_request, daemon=True).start()
            auth = sutra.ClientCredentials(f"http://127.0.0.1:{server.server_port}/token", "a", "b", scope="work")
            self.assertTrue(self.work("idle", print, auth=auth).wait_ready("PT1M"))
        self.assertEqual(asked, [("Basic YTpi", b"grant_type=client_credentials&scope=work")])

    def test_goes_on_fetching_while_its_function_returns_a_cached_token(self):
        renewals, fetches = threading.Semaphore(0), threading.Semaphore(0)

        def auth():
            renewals.release()
            return sutra.AccessToken(KEY, datetime.now(timezone.utc) + timedelta(seconds=2))

        self.work("idle", print, auth=auth, headers=lambda: fetches.release() or {}, poll_timeout="PT0.1S")
        self.assertTrue(all(renewals.acquire(timeout=60) for _ in range(2)))
        fetches = threading.Semaphore(0)
        self.assertTrue(all(fetches.acquire(timeout=60) for _ in range(3)))

    def test_stops_before_any_fetch_when_its_fixed_token_is_too_short(self):
        claims = base64.urlsafe_b64encode(json.dumps({"exp": time.time() + 200}).encode()).decode().rstrip("=")
        worker = self.work("idle", print, auth=f"e30.{claims}.x")
        self.assertIn("token_margin", str(self.next("stopped").error))
        self.assertFalse(worker.health().healthy)

    def post(self, path, body):
        headers = {"authorization": f"Bearer {KEY}", "content-type": "application/json"}
        try:
            answer = urlopen(Request(URL + path, json.dumps(body).encode(), headers))
        except HTTPError as error:
            answer = error
        with answer:
            return json.load(answer)

    def test_carries_bodies_of_every_size_on_a_stream(self):
        self.work("echo", lambda task, context: context.progress(1) and task.body, transport="stream")
        for size in (1, 200, 70_000, 600_000):
            self.assertEqual(self.client.wait_for_result(self.client.enqueue("echo", "é" * size)), "é" * size)

    def test_answers_queries_while_tasks_fill_the_other_slots_and_hears_of_a_cancellation(self):
        async def echo(query):
            return [query.instance_id, query.input, query.variables]

        def wait(_task, context):
            context.aborted.wait()
            context.raise_if_aborted()

        queries = {"echo": echo, "broken": lambda _: int("x"), "huge": lambda _: "x" * 2**20}
        self.work("plain", wait, transport="stream", queries=queries, concurrency=2, lock_duration="PT10M")
        instance_id = self.client.start("plain", {"n": 1})
        self.next("task")
        path = f"/sutra/instances/{instance_id}"
        self.assertEqual(self.post(f"{path}/queries/echo", 7), {"result": [instance_id, 7, {"n": 1}]})
        self.assertIn("invalid literal", self.post(f"{path}/queries/broken", None)["detail"])
        self.assertIn("more than 1048576 bytes", self.post(f"{path}/queries/huge", None)["detail"])
        self.post(f"{path}/cancel", {})
        self.assertEqual(self.next("lock-lost").error.why, "cancelled")
        asked = sutra.Worker({}, base_url=URL, auth=KEY, transport="stream", queries={"only": lambda _: None})
        self.addCleanup(asked.stop)
        asked.start()
        self.assertTrue(asked.wait_ready("PT1M"))
        self.assertEqual(self.post(f"{path}/queries/only", None), {"result": None})

    def test_shows_a_handler_the_state_of_its_own_task_and_of_no_earlier_one(self):
        local, variable, at_ends = threading.local(), contextvars.ContextVar("body", default=None), queue.Queue()

        def handle(task, _):
            found = [getattr(local, "body", None), variable.get(), local.task_id == task.id]
            local.body = task.body
            variable.set(task.body)
            return found

        worker = sutra.Worker({"local": handle}, base_url=URL, auth=KEY, transport="stream", concurrency=2)
        worker.on("task", lambda event: setattr(local, "task_id", event.task.id))
        worker.on("completed", lambda event: at_ends.put((local.body, variable.get()) == (event.task.body,) * 2))
        self.addCleanup(worker.stop)
        worker.start()
        jobs = self.client.enqueue_many("local", [{"input": n} for n in range(20)])
        self.assertEqual([at_ends.get(timeout=PATIENCE) for _ in jobs], [True] * 20)
        self.assertEqual([self.client.wait_for_result(job) for job in jobs], [[None, None, True]] * 20)

    def test_gets_many_tasks_with_one_fetch_and_no_more_than_its_slots(self):
        fetches, counts = [], []
        jobs = self.client.enqueue_many("standing", [{"input": n} for n in range(60)])
        worker = sutra.Worker({"standing": lambda *_: 1}, base_url=URL, auth=KEY, transport="stream", concurrency=3)

        async def count(event):
            fetches.append(event)

        worker.on("polling", count)
        worker.on("task", lambda _: counts.append(worker.health().in_flight))
        self.addCleanup(worker.stop)
        worker.start()
        self.assertEqual([self.client.wait_for_result(job) for job in jobs], [1] * 60)
        self.assertEqual((len(counts), max(counts)), (60, 3))
        self.assertLess(len(fetches), 10)

    def test_keeps_its_locks_while_listeners_and_the_log_block_or_exit(self):
        is_extended, is_logging = threading.Event(), threading.Event()

        def hold_line(_record):
            is_logging.set()
            return is_extended.wait(PATIENCE)

        def handle(task, context):
            if task.body == "long":
                self.assertTrue(is_logging.wait(PATIENCE))
                first_end = context.lock_expires_at[:19]
                while context.lock_expires_at[:19] <= first_end:
                    context.raise_if_aborted()
                    time.sleep(0.05)
                is_extended.set()
            return {"refused": "\0"}.get(task.body, task.body)

        logging.getLogger("sutra").addFilter(hold_line)
        self.addCleanup(logging.getLogger("sutra").removeFilter, hold_line)
        worker = self.work("blocked", handle, transport="stream", lock_duration="PT9S")
        worker.on("completed", lambda event: sys.exit() if event.task.body == "exit" else is_extended.wait(PATIENCE))
        jobs = self.client.enqueue_many("blocked", [{"input": body} for body in ("exit", "short", "refused", "long")])
        self.assertEqual(self.client.wait_for_result(jobs[-1], "PT1M"), "long")

    def test_lets_a_forked_process_use_a_context_and_start_a_worker(self):
        def in_child(context):
            self.assertTrue(context.progress("from the child"))
            later.start()
            self.assertEqual(self.client.wait_for_result(self.client.enqueue("child", None), "PT1M"), os.getpid())
            later.stop()

        later = sutra.Worker({"child": lambda *_: os.getpid()}, base_url=URL, auth=KEY, transport="stream")
        self.work("parent", lambda _, context: self.run_forked(lambda _: in_child(context), 1), transport="stream")
        self.client.wait_for_result(self.client.enqueue("parent", None, max_attempts=1))

    def test_limits_one_channel_and_gives_it_a_lock_of_its_own(self):
        for transport in ("poll", "stream"):
            narrow, wide, gate = f"narrow-{transport}", f"wide-{transport}", threading.Event()
            channel = sutra.Channel(lambda *_, gate=gate: gate.wait(PATIENCE), max_tasks=2, lock_duration="PT7M")
            jobs = self.client.enqueue_many(narrow, [{"input": n} for n in range(5)])
            worker = sutra.Worker({narrow: channel, wide: lambda *_: 1}, base_url=URL, auth=KEY, transport=transport)
            worker.on("task", (started := queue.Queue()).put)
            self.addCleanup(worker.stop)
            worker.start()
            first, _ = (started.get(timeout=PATIENCE).task for _ in range(2))
            self.assertEqual(self.client.wait_for_result(self.client.enqueue(wide, 0)), 1)
            self.assertEqual([self.client.get_step(job)["status"] for job in jobs].count("RUNNING"), 2)
            request = Request(f"{URL}/sutra/external-tasks/{first.id}", headers={"authorization": f"Bearer {KEY}"})
            with urlopen(request) as answer:
                held = json.load(answer)
            began, ends = (datetime.fromisoformat(held[name][:-1]) for name in ("lockedAt", "lockExpiresAt"))
            self.assertEqual(ends - began, timedelta(minutes=7))
            gate.set()
            self.assertEqual([self.client.wait_for_result(job) for job in jobs], [True] * 5)

    def test_checks_a_body_with_the_schema_of_its_channel(self):
        for wrong in ({"schema": {}}, {"max_tasks": 0}, {"lock_duration": "soon"}):
            self.assertRaisesRegex(ValueError, *wrong, sutra.Channel, print, **wrong)
        self.work("parsed", sutra.Channel(lambda task, _: task.body + 1, schema=int))
        self.assertEqual(self.client.wait_for_result(self.client.enqueue("parsed", "41")), 42)
        with self.assertRaises(sutra.StepFailedError) as failed:
            self.client.wait_for_result(self.client.enqueue("parsed", "a secret"))
        errors = [execution["error"] for execution in failed.exception.step["executions"]]
        self.assertEqual(errors, ["the body does not fit the handler's schema (ValueError)"])

    def test_stops_when_its_stream_is_rejected_if_it_is_asked_to(self):
        self.events["rejected"] = queue.Queue()
        self.work("refused", print, auth="wrong", transport="stream", stop_on_rejection=True)
        self.assertEqual([self.next(name).error.status for name in ("rejected", "stopped")], [401, 401])

    def test_says_why_a_stream_is_refused_or_polls_instead(self):
        for options, code in (({"auth": "wrong"}, "SUTRA.AUTH."), ({"concurrency": 300}, "TOO_MANY_SLOTS")):
            failures = queue.Queue()
            worker = self.work("refused", print, transport="stream", **options)
            worker.on("poll-failed", failures.put)
            self.assertIn(code, failures.get(timeout=PATIENCE).error.code)
        self.work("polled", lambda *_: 1, transport="auto", concurrency=300)
        self.assertEqual(self.client.wait_for_result(self.client.enqueue("polled", None)), 1)
        with self.assertRaisesRegex(ValueError, "only together with transport"):
            sutra.Worker({"a": print}, base_url=URL, transport="auto", queries={"q": print})


if __name__ == "__main__":
    unittest.main()
