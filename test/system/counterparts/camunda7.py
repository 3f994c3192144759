"""An application on a Python client of Camunda 7. It takes the engine's address and a key, and fails at the first wrong answer."""

import json
import sys

from camunda.client.engine_client import EngineClient
from camunda.external_task.external_task_worker import ExternalTaskWorker

URL = f"{sys.argv[1]}/engine-rest"
CONFIG = {"auth_basic": {"username": "shop", "password": sys.argv[2]}}
VALUES = {"text": "größer", "large": 2**63 - 1, "real": 2.5, "flag": True, "nothing": None}


def expect(expected, actual):
    assert expected == actual, f"expected {expected}, but got {actual}"


def fail(task):
    return task.failure("closed", "until noon", max_retries=2, retry_timeout=0)


def reserve(task):
    expect(("order-1", "north"), (task.get_business_key(), task.get_extension_property("warehouse")))
    return task.complete({**VALUES, "lines": [{"count": 1}]})


def charge(task):
    expect(VALUES, {name: task.get_variable(name) for name in VALUES})
    expect([{"count": 1}], json.loads(task.get_variable("lines")))
    return task.bpmn_error("DECLINED", "no funds", {"reason": "limit"})


def remind(task):
    expect("limit", task.get_variable("reason"))
    return task.complete()


engine = EngineClient(URL, CONFIG)
worker = ExternalTaskWorker("python", URL, CONFIG)
started = engine.start_process("order", {"city": "Köln"}, business_key="order-1")["id"]
for topic, handler in [("reserve", fail), ("reserve", reserve), ("charge", charge), ("remind", remind)]:
    worker.fetch_and_execute(topic, handler)
expect([started], [each["id"] for each in engine.get_process_instance("order", ["city_eq_Köln"])])
expect([], engine.get_jobs(0, 10, with_failure=True, process_instance_id=started))
[result] = engine.correlate_message("paid", business_key="order-1", process_variables={"cents": 5})
expect(started, result["execution"]["processInstanceId"])
