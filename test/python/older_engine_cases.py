"""The SDK against a server that answers as an older engine would. older-engine.test.ts runs this."""

import json
import logging
import queue
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import sutra

PATIENCE = 60
UPGRADE = "If the address is right, the engine is older than this SDK: upgrade the engine"
INVALID = "SUTRA.EXTERNAL_TASK.REQUEST_INVALID"
TASK = {
    **dict.fromkeys(("tenant", "module", "version", "deploymentId", "processId", "elementId", "instanceId"), "x"),
    "id": "t1",
    "channel": "work",
    "idempotencyKey": "key",
    "headers": {},
    "contentType": "application/json",
    "body": {},
    "attempts": 1,
    "retries": 3,
    "priority": 0,
    "lockToken": "token",
    "createdAt": "2026-01-01T00:00:00.000Z",
    "lockedAt": "2026-01-01T00:00:00.000Z",
    "lockExpiresAt": "2026-01-01T00:10:00.000Z",
}


def refusal(status, code, detail, **attributes):
    return status, {"code": code, "detail": detail, "attributes": attributes}


def no_route(path):
    return refusal(404, "SUTRA.HTTP.ROUTE_UNKNOWN", f'there is no route "{path}"')


def unknown_field(name, code=INVALID):
    return refusal(400, code, f'field "{name}" is unknown; known are workerId', field=name)


class Peer(BaseHTTPRequestHandler):
    """Gives the answers for the last part of the path in order, and then repeats the last. It has no other route."""

    def do_GET(self):
        path = self.path.split("?")[0]
        call = path.split("/")[-1]
        self.rfile.read(int(self.headers["content-length"] or 0))
        self.server.calls.append(call)
        answers = self.server.answers.get(call, [no_route(path)])
        status, fields = answers.pop(0) if len(answers) > 1 else answers[0]
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(fields).encode())

    do_POST = do_GET

    def log_message(self, *_):
        pass


class OlderEngineTest(unittest.TestCase):
    def serve(self, answers):
        """Returns the server's URL. `self.calls` gets the last part of each request's path."""
        server = ThreadingHTTPServer(("127.0.0.1", 0), Peer)
        self.calls = server.calls = []
        server.answers = answers
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"

    def error_of(self, call, answers):
        with self.assertRaises((sutra.CallError, sutra.BulkError)) as raised:
            call(sutra.Client(self.serve(answers)))
        return raised.exception.outcomes[0] if isinstance(raised.exception, sutra.BulkError) else raised.exception

    def work(self, answers, handler=None, task=TASK, transport="poll"):
        """Starts a worker that gets one task. `self.lines` gets its log, and `self.ends` the end of the task."""
        self.lines, self.ends, self.begun = queue.Queue(), queue.Queue(), []
        keep_line = logging.Handler()
        keep_line.emit = lambda record: self.lines.put(record.getMessage())
        logging.getLogger("sutra").addHandler(keep_line)
        self.addCleanup(logging.getLogger("sutra").removeHandler, keep_line)
        url = self.serve({"fetch-and-lock": [(200, {"tasks": [task]}), (200, {"tasks": []})], **answers})
        options = {"base_url": url, "transport": transport, "log_failures": False, "drain_timeout": "PT0S"}
        worker = sutra.Worker({"work": handler or (lambda *_: 1)}, **options)
        worker.on("task", self.begun.append)
        for name in ("completed", "failed", "lock-lost"):
            worker.on(name, self.ends.put)
        self.addCleanup(worker.stop)
        worker.start()
        return worker

    def advice(self):
        while not (line := self.lines.get(timeout=PATIENCE)).endswith(UPGRADE):
            pass
        return line

    def test_a_client_makes_one_request_and_says_to_upgrade(self):
        def enqueue(client):
            client.enqueue("mail", 1)

        def list_by_path(client):
            sutra.list_instances(client, element_id="review/check")

        jobs, messages = [{"input": 1}] * 150, [{"body": 1}] * 150
        query = refusal(400, "SUTRA.HTTP.QUERY_INVALID", 'query parameter "elementId" is unknown; known are key')
        for call, name, (status, fields) in (
            (enqueue, "jobs", no_route("/sutra/jobs")),
            (enqueue, "jobs", refusal(405, "SUTRA.HTTP.METHOD_NOT_ALLOWED", "POST is not possible here")),
            (enqueue, "jobs", unknown_field("replace", "SUTRA.HTTP.FIELD_UNKNOWN")),
            (enqueue, "jobs", (201, {"id": "a", "runId": "b"})),
            (list_by_path, "instances", query),
            (list_by_path, "instances", (200, {"instances": [], "nextCursor": None})),
            (lambda client: client.enqueue_many("mail", jobs), "batch", no_route("/sutra/jobs/batch")),
            (lambda client: client.enqueue_many("mail", jobs), "batch", (200, {"jobs": []})),
            (lambda client: client.send_many("/orders", messages), "batch", no_route("/sutra/messages/batch")),
            (lambda client: next(client.follow("i1")), "i1", no_route("/sutra/events/i1")),
        ):
            with self.subTest(fields):
                error = self.error_of(call, {name: [(status, fields)]})
                self.assertTrue(str(error).endswith(UPGRADE), error)
                self.assertEqual((error.code, self.calls), (fields.get("code"), [name]))

    def test_a_client_does_not_say_so_after_another_refusal(self):
        def enqueue(client):
            client.enqueue("mail", 1)

        query = refusal(400, "SUTRA.HTTP.QUERY_INVALID", 'query parameter "limit" must be an integer')
        for call, answers in (
            (enqueue, {"jobs": [refusal(400, "SUTRA.HTTP.FIELD_INVALID", "priority is invalid")]}),
            (enqueue, {"jobs": [unknown_field("retry.atempts", "SUTRA.HTTP.FIELD_UNKNOWN")]}),
            (enqueue, {"jobs": [(404, "a page of a proxy")]}),
            (sutra.list_instances, {"instances": [query]}),
            (lambda client: client.send("/typo", 1), {}),
            (lambda client: client.send_many("/typo", [{"body": 1}] * 2), {"batch": [no_route("/typo")]}),
        ):
            with self.subTest(answers):
                self.assertNotIn("upgrade", str(self.error_of(call, answers)))

    def test_a_worker_does_not_poll_because_the_engine_has_no_stream(self):
        self.work({}, transport="auto")
        self.assertIn("SUTRA.HTTP.ROUTE_UNKNOWN", self.advice())
        while self.calls.count("streams") < 6:
            threading.Event().wait(0.02)
        self.assertEqual(set(self.calls), {"streams"})

    def test_a_worker_polls_if_a_proxy_blocks_its_stream(self):
        self.work({"streams": [(404, "a page of a proxy")], "complete": [(200, {"taskId": "t1"})]}, transport="auto")
        self.assertEqual(self.ends.get(timeout=PATIENCE).name, "completed")
        self.assertNotIn("upgrade", " ".join(self.lines.queue))

    def test_a_worker_logs_it_after_another_failure_of_its_fetch(self):
        self.work({"fetch-and-lock": [(502, "a page of a proxy"), unknown_field("maxTasks")]})
        self.assertIn(INVALID, self.advice())

    def test_a_worker_begins_no_task_without_the_time_of_the_engine(self):
        self.work({}, task={name: value for name, value in TASK.items() if name != "lockedAt"})
        self.advice()
        self.assertEqual(self.begun, [])

    def test_a_worker_logs_a_refused_extension(self):
        task = {**TASK, "lockExpiresAt": "2026-01-01T00:00:09.000Z"}
        self.work({"extend-lock": [unknown_field("atLeast")]}, lambda _, context: context.aborted.wait(), task)
        self.assertIn("atLeast", self.advice())

    def test_a_worker_does_not_report_in_another_way(self):
        for call, field, error in (
            ("failure", "outcome", sutra.RetryableError("no", outcome="unknown")),
            ("unlock", "delay", sutra.RetryableError("busy", uses_attempt=False)),
        ):

            def handle(*_, error=error):
                if error is not None:
                    raise error

            with self.subTest(call):
                worker = self.work({call: [unknown_field(field)]}, handle, {**TASK, "undoable": True})
                end = self.ends.get(timeout=PATIENCE)
                self.assertEqual((end.name, end.error.code), ("lock-lost", INVALID))
                self.assertIn(field, self.advice())
                worker.stop()
                self.assertEqual([each for each in self.calls if each != "fetch-and-lock"], [call])

    def test_a_worker_still_amends_a_failure_whose_value_is_refused(self):
        def handle(*_):
            raise sutra.RetryableError("no", code="no code")

        answers = [refusal(400, INVALID, "code is invalid", field="code"), (200, {"taskId": "t1"})]
        self.work({"failure": answers}, handle)
        self.assertEqual(self.ends.get(timeout=PATIENCE).name, "failed")
        self.assertNotIn("upgrade", " ".join(self.lines.queue))


if __name__ == "__main__":
    unittest.main()
