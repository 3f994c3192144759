"""An application on Camunda 8's Python SDK. It takes the engine's address and a key, and fails at the first wrong answer."""

import asyncio
import sys

import camunda_orchestration_sdk as sdk
from camunda_orchestration_sdk.runtime.job_worker import JobError

SETTINGS = {
    "CAMUNDA_REST_ADDRESS": sys.argv[1],
    "CAMUNDA_AUTH_STRATEGY": "BASIC",
    "CAMUNDA_BASIC_AUTH_USERNAME": "shop",
    "CAMUNDA_BASIC_AUTH_PASSWORD": sys.argv[2],
}


def data(model, **fields):
    return {"data": model.from_dict(fields)}


def expect(expected, actual):
    assert expected == actual, f"expected {expected}, but got {actual}"


async def reserve(job):
    if job.variables["orderId"] == "sold-out":
        raise JobError("OUT_OF_STOCK", "none left")
    if job.retries == 3:
        raise RuntimeError("the warehouse is closed")
    return {"from": job.custom_headers["warehouse"]}


def finish(job):
    return {"last": job.type_}


async def run_orders():
    async with sdk.CamundaAsyncClient(configuration=SETTINGS) as shop:

        async def order(order_id):
            start = {"processDefinitionId": "order", "variables": {"orderId": order_id}, "awaitCompletion": True}
            ended = await shop.create_process_instance(**data(sdk.ProcessCreationById, **start))
            return ended.variables.to_dict()

        await shop.deploy_resources_from_files(["order.bpmn"])
        for job_type, handler in {"reserve-stock": reserve, "ship": finish, "apologise": finish}.items():
            shop.create_job_worker(sdk.WorkerConfig(job_type=job_type, job_timeout_milliseconds=60_000), handler)
        workers = asyncio.create_task(shop.run_workers())
        paid = {"cents": 2**63 - 1}
        payment = {"name": "payment received", "correlationKey": "größe-1", "timeToLive": 600_000, "variables": paid}
        await shop.publish_message(**data(sdk.MessagePublicationRequest, **payment))
        expect({"orderId": "größe-1", "from": "north", "last": "ship", **paid}, await order("größe-1"))
        expect({"orderId": "sold-out", "last": "apologise"}, await order("sold-out"))
        workers.cancel()


def take(job_type, **more):
    request = data(sdk.JobActivationRequest, type=job_type, timeout=60_000, maxJobsToActivate=1, **more)
    return client.activate_jobs(**request).jobs[0]


def search_orders():
    ended = {"processDefinitionId": "order", "state": "COMPLETED"}
    found = client.search_process_instances(**data(sdk.ProcessInstanceSearchQuery, filter=ended, page={"limit": 1}))
    expect((1, 2), (len(found.items), found.page.total_items))
    expect(["order"], [each.process_definition_id for each in client.search_process_definitions().items])
    expect(True, "apologise" in [each.element_id for each in client.search_element_instances().items])
    expect(True, '"north"' in [each.value for each in client.search_variables().items])


def start_loan():
    deployed = client.deploy_resources_from_files(["loan.bpmn", "rate.dmn", "approval.form"])
    rate = data(sdk.DecisionEvaluationByID, decisionDefinitionId="rate", variables={"amount": 5})
    expect("2", client.evaluate_decision(**rate).output)
    key = deployed.processes[0].process_definition_key
    start = data(sdk.ProcessCreationByKey, processDefinitionKey=key, variables={"isManual": True})
    return client.create_process_instance(**start).process_instance_key


def repair_job(loan):
    job = take("score").job_key
    client.fail_job(job, **data(sdk.JobFailRequest, retries=0, errorMessage="down"))
    [incident] = client.search_incidents(**data(sdk.IncidentSearchQuery, filter={"processInstanceKey": loan})).items
    expect(job, incident.job_key)
    client.update_job(job, **data(sdk.JobUpdateRequest, changeset={"retries": 1}))
    client.resolve_incident(incident.incident_key)
    client.throw_job_error(take("score").job_key, **data(sdk.JobErrorRequest, errorCode="UNSCORED"))


def approve(loan):
    client.complete_job(take("created").job_key)
    [task] = client.search_user_tasks(**data(sdk.UserTaskSearchQuery, filter={"processInstanceKey": loan})).items
    key = task.user_task_key
    expect("approval", client.get_user_task_form(key).form_id)
    client.assign_user_task(key, **data(sdk.UserTaskAssignmentRequest, assignee="clerk"))
    client.complete_user_task(key, **data(sdk.UserTaskCompletionRequest, variables={"isApproved": True}))
    expect("COMPLETED", client.get_user_task(key).state)


def hold_payment():
    job = take("pay", withLease=True)
    expect(True, job.variables["isApproved"])
    # Leases came with release 10.
    if hasattr(job, "job_lease_token"):
        expect(True, bool(job.job_lease_token))
        longer = data(sdk.JobUpdateRequest, changeset={"timeout": 90_000}, jobLeaseToken=job.job_lease_token)
        client.update_job(job.job_key, **longer)


asyncio.run(run_orders())
with sdk.CamundaClient(configuration=SETTINGS) as client:
    expect(1, len(client.get_topology().brokers))
    search_orders()
    loan_key = start_loan()
    repair_job(loan_key)
    approve(loan_key)
    hold_payment()
    client.cancel_process_instance(loan_key, data=None)
