package example;

import static java.util.concurrent.TimeUnit.SECONDS;

import com.fasterxml.jackson.databind.JsonNode;
import example.Engine.Refusal;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the tasks of each channel that has a handler. */
public final class Worker {
  private static final Logger LOG = LoggerFactory.getLogger(Worker.class);
  /** A stop waits for the open fetch, so this is short. */
  private static final Duration FETCH_WAIT = Duration.ofSeconds(5);
  /** A lock can survive an outage of the engine, so this is long. */
  private static final Duration REPORT_TIMEOUT = Duration.ofMinutes(15);

  public record Task(String id, String channel, JsonNode body, String idempotencyKey, int attempts,
      boolean undoable, String lockToken, String lockedAt, String lockExpiresAt) {}

  /** Does a task, and throws if it is interrupted. An exception of your own has the outcome UNKNOWN. */
  @FunctionalInterface
  public interface Handler {
    Object handle(Task task) throws Exception;
  }

  /** Says that nothing was sent to the target, that the target refused, or that the effect may have happened. */
  public enum Outcome { NOT_STARTED, FAILED, UNKNOWN }

  /** An exception that states its outcome. */
  public static final class Failure extends Exception {
    private final Outcome outcome;
    private final boolean retryable;

    private Failure(String message, Outcome outcome, boolean retryable) {
      super(message);
      this.outcome = Objects.requireNonNull(outcome, "outcome");
      this.retryable = retryable;
    }

    public static Failure retryable(String message, Outcome outcome) {
      return new Failure(message, outcome, true);
    }

    public static Failure permanent(String message, Outcome outcome) {
      return new Failure(message, outcome, false);
    }
  }

  /** A business error that the process handles. */
  public static final class BpmnError extends Exception {
    public BpmnError(String code) {
      super(Objects.requireNonNull(code, "code"));
    }
  }

  private final ExecutorService pool = Executors.newCachedThreadPool();
  private final Set<Thread> handlerThreads = ConcurrentHashMap.newKeySet();
  private final Engine engine;
  private final Semaphore slots;
  private final Map<String, Handler> handlers;
  private volatile boolean stopping;

  public Worker(Engine engine, int concurrency, Map<String, Handler> handlers) {
    this.engine = engine;
    this.slots = new Semaphore(concurrency);
    this.handlers = Map.copyOf(handlers);
  }

  /** Fetches tasks until {@link #stop} is called. */
  public void run() throws InterruptedException {
    try {
      for (slots.acquire(); !stopping; slots.acquire()) {
        int free = 1 + slots.drainPermits();
        // A stop does not abort the fetch, because tasks in an unread answer would stay locked.
        List<Task> tasks = fetch(free);
        slots.release(free - tasks.size());
        tasks.forEach(task -> pool.execute(() -> take(task)));
      }
    } finally {
      pool.shutdown();
    }
  }

  /** Lets handlers finish for 20 seconds. It then interrupts them, and gives their reports 5 more. */
  public void stop() {
    stopping = true;
    LOG.info("stopping");
    try {
      if (!pool.awaitTermination(20, SECONDS)) {
        handlerThreads.forEach(Thread::interrupt);
        pool.awaitTermination(5, SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    pool.shutdownNow();
  }

  private List<Task> fetch(int maxTasks) throws InterruptedException {
    var fields = Map.of(
        "channels", handlers.keySet(), "maxTasks", maxTasks, "asyncResponseTimeout", FETCH_WAIT.toString());
    try {
      JsonNode tasks = engine.post("fetch-and-lock", fields, FETCH_WAIT.plus(Engine.CALL_TIMEOUT)).path("tasks");
      if (!tasks.isArray()) {
        throw new IOException("the answer has no list of tasks");
      }
      List<Task> fetched = List.of(Engine.JSON.treeToValue(tasks, Task[].class));
      if (fetched.stream().anyMatch(task -> task.lockedAt() == null)) {
        throw new IOException("a task has no lockedAt. " + Engine.UPGRADE_ADVICE);
      }
      return fetched;
    } catch (IOException e) {
      LOG.warn("fetch failed: {}", e.getMessage());
      Thread.sleep(Engine.retryDelay(e).toMillis());
      return List.of();
    }
  }

  private void take(Task task) {
    try {
      if (stopping) {
        // A delay tells a saga that the work has not begun.
        call(task, "unlock", Map.of("delay", "PT0S"), REPORT_TIMEOUT);
      } else {
        work(task);
      }
    } catch (IOException e) {
      LOG.warn("task {} was not reported: {}", task.id(), e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      slots.release();
    }
  }

  private void work(Task task) throws IOException, InterruptedException {
    // The handler has a thread of its own, so that a cancellation never interrupts the report.
    var result = new FutureTask<>(() -> handlers.get(task.channel()).handle(task));
    var handler = new Thread(result, "task-" + task.id());
    var lost = new AtomicBoolean();
    var keeper = new Thread(() -> keepLock(task, handler, lost), "lock-" + task.id());
    handlerThreads.add(handler);
    handler.start();
    keeper.start();
    try {
      handler.join();
      if (lost.get()) {
        // The handler may have stopped halfway, and the engine may still hold the lock and take its result.
        throw new IOException("its handler was told that the lock is lost");
      }
      reportEnd(task, result);
    } catch (Refusal | IllegalArgumentException e) {
      if (e instanceof Refusal r && (r.fromOlderEngine || !Set.of(400, 413, 422).contains(r.status))) {
        throw e;
      }
      // The engine or Jackson has refused the result. The work is done, and another attempt would end the same way.
      fail(task, Failure.permanent(e.getMessage(), Outcome.UNKNOWN));
    } finally {
      keeper.interrupt();
      handlerThreads.remove(handler);
    }
  }

  private void reportEnd(Task task, FutureTask<Object> result) throws IOException, InterruptedException {
    try {
      JsonNode value = Engine.JSON.valueToTree(result.get());
      report(task, "complete", Map.of("result", value));
    } catch (ExecutionException e) {
      if (e.getCause() instanceof BpmnError error) {
        report(task, "bpmn-error", Map.of("errorCode", error.getMessage()));
      } else {
        fail(task, e.getCause());
      }
    }
  }

  private void fail(Task task, Throwable error) throws IOException, InterruptedException {
    LOG.warn("task {} failed", task.id(), error);
    Failure failure = error instanceof Failure f ? f : Failure.retryable(error.toString(), Outcome.UNKNOWN);
    report(task, "failure", Map.of(
        "errorMessage", "%.4000s".formatted(failure.getMessage()),
        "outcome", failure.outcome.name().toLowerCase(Locale.ROOT),
        "retryable", failure.retryable));
  }

  /** Extends the lock. It interrupts the handler if the engine refuses, or the lock runs out without an answer. */
  private void keepLock(Task task, Thread handler, AtomicBoolean lost) {
    Duration lock = Duration.between(Instant.parse(task.lockedAt()), Instant.parse(task.lockExpiresAt()));
    Duration pause = lock.dividedBy(3);
    var fields = new HashMap<String, Object>(Map.of("lockDuration", lock.toString(), "atLeast", true));
    try {
      while (true) {
        Thread.sleep(pause.toMillis());
        try {
          call(task, "extend-lock", fields, lock.minus(pause));
        } catch (Refusal e) {
          if (!task.undoable() || !e.code.equals("SUTRA.EXTERNAL_TASK.WITHDRAWN")) {
            throw e;
          }
          // A saga was interrupted. The handler goes on, because the saga needs its result to undo the work.
          fields.put("stopSeen", true);
          call(task, "extend-lock", fields, lock.minus(pause));
        }
      }
    } catch (IOException e) {
      LOG.warn("task {} is no longer locked: {}", task.id(), e.getMessage());
      lost.set(true);
      handler.interrupt();
    } catch (InterruptedException e) {
      // The task has been reported.
    }
  }

  private void report(Task task, String verb, Map<String, ?> fields) throws IOException, InterruptedException {
    var body = new HashMap<String, Object>(fields);
    body.put("completionId", task.id() + "-" + task.attempts() + "-" + verb);
    call(task, verb, body, REPORT_TIMEOUT);
  }

  private void call(Task task, String verb, Map<String, ?> fields, Duration timeout)
      throws IOException, InterruptedException {
    var body = new HashMap<String, Object>(fields);
    body.put("lockToken", task.lockToken());
    engine.repeat(task.id() + "/" + verb, body, timeout);
  }
}
