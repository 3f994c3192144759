package example;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Calls the engine's worker API. */
public final class Engine {
  /** Keeps amounts exact, and ignores the fields that later releases add. */
  static final ObjectMapper JSON = new ObjectMapper()
      .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
      .configure(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES, false)
      .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
  static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
  static final String UPGRADE_ADVICE = "If the address is right, the engine is older than this SDK: upgrade the engine";

  /** An answer with a status other than 200. */
  static final class Refusal extends IOException {
    final int status;
    final String code;
    /** The engine does not know a route, method or field that the worker has sent. */
    final boolean fromOlderEngine;
    final boolean permanent;
    final String retryAfter;

    Refusal(HttpResponse<?> response, JsonNode problem) {
      super(response.statusCode() + " " + problem.path("code").asText() + ": " + problem.path("detail").asText());
      status = response.statusCode();
      code = problem.path("code").asText();
      boolean unknownField = code.equals("SUTRA.EXTERNAL_TASK.REQUEST_INVALID")
          && problem.path("detail").asText().contains("\" is unknown;");
      fromOlderEngine =
          unknownField || code.equals("SUTRA.HTTP.ROUTE_UNKNOWN") || code.equals("SUTRA.HTTP.METHOD_NOT_ALLOWED");
      permanent = status < 500 && status != 408 && status != 429 && !problem.at("/attributes/retryable").asBoolean();
      retryAfter = response.headers().firstValue("Retry-After").orElse("");
    }

    @Override
    public String getMessage() {
      return fromOlderEngine ? super.getMessage() + ". " + UPGRADE_ADVICE : super.getMessage();
    }
  }

  private final HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final String workerId = "java-" + UUID.randomUUID();
  private final URI base;
  private final String apiKey;

  public Engine(String url, String apiKey) {
    this.base = URI.create(url.replaceFirst("/$", "") + "/sutra/external-tasks/");
    this.apiKey = apiKey;
  }

  /** Repeats a call until the engine accepts it, refuses it permanently, or the timeout passes. */
  void repeat(String path, Map<String, ?> fields, Duration timeout) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (true) {
      try {
        post(path, fields, Duration.ofNanos(Math.min(CALL_TIMEOUT.toNanos(), deadline - System.nanoTime())));
        return;
      } catch (IOException e) {
        if ((e instanceof Refusal r && r.permanent) || retryDelay(e).toNanos() >= deadline - System.nanoTime()) {
          throw e;
        }
        Thread.sleep(retryDelay(e).toMillis());
      }
    }
  }

  JsonNode post(String path, Map<String, ?> fields, Duration timeout) throws IOException, InterruptedException {
    ObjectNode body = JSON.valueToTree(fields);
    var request = HttpRequest.newBuilder(base.resolve(path))
        .header("Content-Type", "application/json")
        .POST(HttpRequest.BodyPublishers.ofString(body.put("workerId", workerId).toString()));
    if (apiKey != null && !apiKey.isEmpty()) {
      request.header("Authorization", "Bearer " + apiKey);
    }
    // The request's own timeout would not cover a response body that stalls.
    var pending = http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString());
    try {
      var response = pending.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
      if (response.statusCode() == 200) {
        return JSON.readTree(response.body());
      }
      // A proxy's answer may not be JSON.
      throw new Refusal(response, JSON.readTree(response.body().startsWith("{") ? response.body() : "{}"));
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException("no answer: " + (e.getCause() == null ? e : e.getCause()), e);
    } finally {
      pending.cancel(true);
    }
  }

  static Duration retryDelay(IOException e) {
    String seconds = e instanceof Refusal r && r.retryAfter.matches("[1-9]\\d{0,5}") ? r.retryAfter : "1";
    return Duration.ofSeconds(Long.parseLong(seconds));
  }
}
