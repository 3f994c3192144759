import io.camunda.client.CamundaClient;
import io.camunda.client.CredentialsProvider;
import io.camunda.client.api.command.ProblemException;
import io.camunda.client.api.response.ActivatedJob;
import io.camunda.client.api.search.enums.ElementInstanceState;
import io.camunda.client.api.search.enums.IncidentErrorType;
import io.camunda.client.api.search.enums.IncidentState;
import io.camunda.client.api.search.enums.ProcessInstanceState;
import io.camunda.client.api.search.enums.UserTaskState;
import io.camunda.client.api.worker.JobHandler;
import io.camunda.zeebe.model.bpmn.Bpmn;
import java.net.URI;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** An application on Camunda 8's Java client. It takes the engine's address and a key, and fails at the first wrong answer. */
public class Camunda8 {
  static CamundaClient client;

  public static void main(String[] arguments) {
    var login = CredentialsProvider.newBasicAuthCredentialsProviderBuilder().username("shop").password(arguments[1]);
    var address = URI.create(arguments[0]);
    // The client makes no gRPC call, but its default address for them is not the test's.
    var builder = CamundaClient.newClientBuilder().restAddress(address).grpcAddress(address);
    try (var opened = builder.credentialsProvider(login.build()).build()) {
      client = opened;
      expect(1, client.newTopologyRequest().execute().getBrokers().size());
      runOrders();
      searchOrders();
      long loan = startLoan();
      repairJob(loan);
      repairGateway(loan);
      approve(loan);
      moveAndCancel(loan);
      runBuiltModel();
    }
  }

  static void runOrders() {
    client.newDeployResourceCommand().addResourceFile("order.bpmn").execute();
    work("reserve-stock", (jobs, job) -> {
      if (job.getVariable("orderId").equals("sold-out")) {
        jobs.newThrowErrorCommand(job).errorCode("OUT_OF_STOCK").errorMessage("none left").execute();
      } else if (job.getRetries() == 3) {
        throw new IllegalStateException("the warehouse is closed");
      } else {
        jobs.newCompleteCommand(job).variable("from", job.getCustomHeaders().get("warehouse")).execute();
      }
    });
    for (var type : List.of("ship", "apologise")) {
      work(type, (jobs, job) -> jobs.newCompleteCommand(job).variable("last", type).execute());
    }
    var payment = client.newPublishMessageCommand().messageName("payment received").correlationKey("größe-1");
    payment.messageId("once").variable("cents", Long.MAX_VALUE).execute();
    expect(409, statusOf(payment::execute));
    expect(Map.of("orderId", "größe-1", "from", "north", "cents", Long.MAX_VALUE, "last", "ship"), order("größe-1"));
    expect(Map.of("orderId", "sold-out", "last", "apologise"), order("sold-out"));
  }

  static Map<String, Object> order(String id) {
    var start = client.newCreateInstanceCommand().bpmnProcessId("order").latestVersion().variable("orderId", id);
    return start.withResult().requestTimeout(Duration.ofSeconds(30)).execute().getVariablesAsMap();
  }

  static void searchOrders() {
    var search = client.newProcessInstanceSearchRequest()
        .filter(f -> f.processDefinitionId("order").state(ProcessInstanceState.COMPLETED)
            .startDate(date -> date.gt(OffsetDateTime.now().minusDays(1))))
        .sort(s -> s.startDate().asc());
    var page = search.page(p -> p.limit(1)).execute().page();
    expect(2L, page.totalItems());
    var second = search.page(p -> p.limit(1).after(page.endCursor())).execute().singleItem();
    var soldOut = client.newProcessInstanceSearchRequest().filter(f -> f.variables(Map.of("orderId", "\"sold-out\"")));
    expect(second.getProcessInstanceKey(), soldOut.execute().singleItem().getProcessInstanceKey());
    expect(404, statusOf(client.newProcessInstanceGetRequest(1)::execute));
  }

  static long startLoan() {
    var deployed = client.newDeployResourceCommand()
        .addResourceFile("loan.bpmn").addResourceFile("rate.dmn").addResourceFile("approval.form").execute();
    long key = deployed.getProcesses().get(0).getProcessDefinitionKey();
    var search = client.newProcessDefinitionSearchRequest().filter(f -> f.processDefinitionId("loan").isLatestVersion(true));
    expect(key, search.execute().singleItem().getProcessDefinitionKey());
    expect("loan.bpmn", client.newProcessDefinitionGetRequest(key).execute().getResourceName());
    expect(true, client.newProcessDefinitionGetXmlRequest(key).execute().contains("id=\"loan\""));
    expect("2", client.newEvaluateDecisionCommand().decisionId("rate").variable("amount", 5).execute().getDecisionOutput());
    expect("broken", client.newEvaluateDecisionCommand().decisionId("broken").execute().getFailedDecisionId());
    return client.newCreateInstanceCommand().processDefinitionKey(key).variable("amount", 5).execute().getProcessInstanceKey();
  }

  static void repairJob(long loan) {
    var job = take("score");
    client.newUpdateTimeoutCommand(job).timeout(Duration.ofMinutes(2)).execute();
    client.newFailCommand(job).retries(0).errorMessage("down").execute();
    long incident = client.newIncidentsByProcessInstanceSearchRequest(loan)
        .filter(f -> f.errorType(IncidentErrorType.JOB_NO_RETRIES)).execute().singleItem().getIncidentKey();
    expect(job.getKey(), client.newIncidentGetRequest(incident).execute().getJobKey());
    expect(incident, client.newElementInstanceGetRequest(job.getElementInstanceKey()).execute().getIncidentKey());
    client.newUpdateRetriesCommand(job).retries(1).execute();
    client.newResolveIncidentCommand(incident).execute();
    client.newThrowErrorCommand(take("score")).errorCode("UNSCORED").execute();
  }

  static void repairGateway(long loan) {
    var open = client.newIncidentSearchRequest().filter(f -> f.processInstanceKey(loan).state(IncidentState.ACTIVE));
    long incident = open.execute().singleItem().getIncidentKey();
    client.newSetVariablesCommand(loan).variable("isManual", true).execute();
    client.newResolveIncidentCommand(incident).execute();
    var search = client.newVariableSearchRequest().filter(f -> f.processInstanceKey(loan).name("isManual"));
    long variable = search.withFullValues().execute().singleItem().getVariableKey();
    expect("true", client.newVariableGetRequest(variable).execute().getValue());
  }

  static void approve(long loan) {
    var listener = take("created");
    client.newCompleteCommand(listener)
        .withResult(result -> result.forUserTask().correctCandidateGroups(List.of("credit"))).execute();
    var open = client.newUserTaskSearchRequest()
        .filter(f -> f.processInstanceKey(loan).bpmnProcessId("loan").candidateGroup("credit").state(UserTaskState.CREATED));
    long task = open.sort(s -> s.creationDate().desc()).execute().singleItem().getUserTaskKey();
    expect(task, listener.getUserTask().getUserTaskKey());
    expect("approval", client.newUserTaskGetFormRequest(task).execute().getFormId());
    expect(2, client.newUserTaskVariableSearchRequest(task).execute().items().size());
    client.newUnassignUserTaskCommand(task).execute();
    client.newAssignUserTaskCommand(task).assignee("clerk").execute();
    var due = OffsetDateTime.parse("2030-01-01T10:00:00.123456789+02:00");
    client.newUpdateUserTaskCommand(task).priority(80).dueDate(due.toString()).execute();
    var own = client.newUserTaskSearchRequest().filter(f -> f.assignee("clerk").dueDate(date -> date.gte(due))).execute().singleItem();
    expect(List.of(80, List.of("credit")), List.of(own.getPriority(), own.getCandidateGroups()));
    client.newCompleteUserTaskCommand(task).variable("isApproved", true).execute();
    expect(UserTaskState.COMPLETED, client.newUserTaskGetRequest(task).execute().getState());
    expect(true, take("pay").getVariable("isApproved"));
  }

  static void moveAndCancel(long loan) {
    var active = client.newElementInstanceSearchRequest().filter(f -> f.processInstanceKey(loan).state(ElementInstanceState.ACTIVE));
    long paying = active.execute().singleItem().getElementInstanceKey();
    client.newModifyProcessInstanceCommand(loan).activateElement("score").and().terminateElement(paying).execute();
    var model = Bpmn.createExecutableProcess("loan").startEvent().serviceTask("score", t -> t.zeebeJobType("score")).done();
    var deployed = client.newDeployResourceCommand().addProcessModel(model, "loan.bpmn").execute();
    long next = deployed.getProcesses().get(0).getProcessDefinitionKey();
    client.newMigrateProcessInstanceCommand(loan).migrationPlan(next).addMappingInstruction("score", "score").execute();
    expect(2, client.newProcessInstanceGetRequest(loan).execute().getProcessDefinitionVersion());
    client.newCancelInstanceCommand(loan).execute();
    client.newDeleteResourceCommand(next).execute();
  }

  static void runBuiltModel() {
    var model = Bpmn.createExecutableProcess("claim")
        .startEvent().message("filed").intermediateCatchEvent().signal("closed")
        .serviceTask("archive", t -> t.zeebeJobType("archive")).endEvent().done();
    client.newDeployResourceCommand().addProcessModel(model, "claim.bpmn").execute();
    var filed = client.newCorrelateMessageCommand().messageName("filed").withoutCorrelationKey().execute();
    client.newBroadcastSignalCommand().signalName("closed").execute();
    expect(filed.getProcessInstanceKey(), take("archive").getProcessInstanceKey());
  }

  static void work(String type, JobHandler handler) {
    client.newWorker().jobType(type).handler(handler).open();
  }

  static ActivatedJob take(String type) {
    return client.newActivateJobsCommand().jobType(type).maxJobsToActivate(1).execute().getJobs().get(0);
  }

  static int statusOf(Runnable request) {
    try {
      request.run();
      return 200;
    } catch (ProblemException refusal) {
      return refusal.details().getStatus();
    }
  }

  static void expect(Object expected, Object actual) {
    if (!Objects.equals(expected, actual)) throw new AssertionError("expected " + expected + ", but got " + actual);
  }
}
