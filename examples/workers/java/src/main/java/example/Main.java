package example;

import example.Worker.BpmnError;
import example.Worker.Failure;
import example.Worker.Outcome;
import example.Worker.Task;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/** A Sutra worker. Copy the project, and replace the handlers in this file with your own. */
public final class Main {
  private static final String BANK_URL = System.getenv("BANK_URL");
  private static final HttpClient BANK = HttpClient.newHttpClient();

  public static void main(String[] args) throws InterruptedException {
    String url = System.getenv("ENGINE_URL");
    if (url == null) {
      System.err.println("set ENGINE_URL, for example to http://127.0.0.1:8080");
      System.exit(1);
    }
    var handlers = new HashMap<String, Worker.Handler>();
    handlers.put("score-request", Main::score);
    if (BANK_URL != null) {
      handlers.put("charge", Main::charge);
    }
    var worker = new Worker(new Engine(url, System.getenv("ENGINE_API_KEY")), 8, handlers);
    Runtime.getRuntime().addShutdownHook(new Thread(worker::stop));
    worker.run();
  }

  private static Object score(Task task) throws Failure {
    var amount = task.body().path("amount");
    if (!amount.isNumber()) {
      throw Failure.permanent("the order has no amount", Outcome.NOT_STARTED);
    }
    int discount = task.body().path("country").asText().equals("DE") ? 0 : 10;
    long points = Math.round(100 - amount.asDouble() / 100 - discount);
    return Map.of("score", Math.max(0, Math.min(100, points)));
  }

  private static Object charge(Task task) throws Exception {
    var request = HttpRequest.newBuilder(URI.create(BANK_URL))
        .timeout(Duration.ofMinutes(1))
        .header("Content-Type", "application/json")
        // A task can run twice. With this key, the bank charges only once.
        .header("Idempotency-Key", task.idempotencyKey())
        .POST(HttpRequest.BodyPublishers.ofString(task.body().toString()))
        .build();
    var response = BANK.send(request, HttpResponse.BodyHandlers.ofString());
    return switch (response.statusCode()) {
      case 200 -> Engine.JSON.readTree(response.body());
      case 402 -> throw new BpmnError("DECLINED");
      case 429 -> throw Failure.retryable("the bank is busy", Outcome.FAILED);
      default -> throw new IOException("the bank answered " + response.statusCode());
    };
  }
}
