import java.io.InputStream;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import org.camunda.bpm.client.ExternalTaskClient;
import org.camunda.bpm.client.exception.NotFoundException;
import org.camunda.bpm.client.interceptor.auth.BasicAuthProvider;
import org.camunda.bpm.client.task.ExternalTask;
import org.camunda.bpm.client.task.ExternalTaskHandler;
import org.camunda.bpm.client.task.ExternalTaskService;
import org.camunda.bpm.client.variable.ClientValues;
import org.camunda.bpm.engine.variable.Variables;

/** Workers on Camunda 7's Java client. They take the engine's address and a key, and fail at the first wrong answer. */
public class Camunda7 {
  static final Map<String, Object> VALUES = Map.of(
      "text", "größer", "small", (short) 1, "whole", 2, "large", Long.MAX_VALUE, "real", 3.0, "flag", true,
      "date", new Date(1_700_000_000_123L), "list", new ArrayList<>(List.of("a", "b")));
  static final CompletableFuture<Void> done = new CompletableFuture<>();
  static ExternalTaskClient client;
  static boolean wasUnlocked;

  public static void main(String[] arguments) {
    client = ExternalTaskClient.create().baseUrl(arguments[0] + "/engine-rest").workerId("java")
        .addInterceptor(new BasicAuthProvider("shop", arguments[1]))
        .asyncResponseTimeout(1_000).lockDuration(120_000).disableAutoFetching().build();
    work("reserve", Camunda7::reserve);
    work("charge", Camunda7::charge);
    work("remind", Camunda7::remind);
    client.start();
    try {
      done.join();
    } finally {
      client.stop();
    }
  }

  static void reserve(ExternalTask task, ExternalTaskService service) {
    if (!wasUnlocked) {
      wasUnlocked = true;
      service.unlock(task);
    } else if (task.getRetries() == null) {
      service.handleFailure(task, "closed", "until noon", 2, 0);
    } else {
      expect(List.of(2, "closed", "until noon"), List.of(task.getRetries(), task.getErrorMessage(), task.getErrorDetails()));
      expect("order-1", task.getBusinessKey());
      expect("north", task.getExtensionProperty("warehouse"));
      expect(true, task.getLockExpirationTime().after(task.getCreateTime()));
      service.lock(task, 120_000);
      service.extendLock(task, 120_000);
      service.setVariables(task, Map.of("early", 1));
      var variables = Variables.createVariables()
          .putValue("json", ClientValues.jsonValue("{\"a\":1}"))
          .putValue("xml", ClientValues.xmlValue("<a/>"))
          .putValue("bytes", "raw".getBytes())
          .putValue("file", Variables.fileValue("note.txt").file("noted".getBytes()).mimeType("text/plain").create())
          .putValue("nothing", null);
      variables.putAll(VALUES);
      service.complete(task, variables);
    }
  }

  static void charge(ExternalTask task, ExternalTaskService service) {
    VALUES.forEach((name, value) -> expect(value, task.getVariable(name)));
    expect(1, task.getVariable("early"));
    expect("{\"a\":1}", task.getVariable("json"));
    expect("<a/>", task.getVariable("xml"));
    expect("raw", new String(task.<byte[]>getVariable("bytes")));
    expect("noted", new Scanner(task.<InputStream>getVariable("file")).next());
    expect(true, task.getVariable("nothing") == null);
    service.handleBpmnError(task, "DECLINED", "no funds", Map.of("reason", "limit"));
  }

  static void remind(ExternalTask task, ExternalTaskService service) {
    expect("limit", task.getVariable("reason"));
    service.complete(task);
    try {
      service.extendLock(task, 1_000);
      throw new AssertionError("the lock of a completed task was extended");
    } catch (NotFoundException expected) {
      done.complete(null);
    }
  }

  /** The client would only log what a handler throws. */
  static void work(String topic, ExternalTaskHandler handler) {
    client.subscribe(topic).includeExtensionProperties(true).handler((task, service) -> {
      try {
        handler.execute(task, service);
      } catch (Throwable error) {
        done.completeExceptionally(error);
      }
    }).open();
  }

  static void expect(Object expected, Object actual) {
    if (!expected.equals(actual)) throw new AssertionError("expected " + expected + ", but got " + actual);
  }
}
