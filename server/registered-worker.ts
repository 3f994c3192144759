/**
 * The worker inside an embedding program: runs its `registered:` functions. It is a worker like any
 * other, on the internal channels `registered:<name>`; there is no second way to wait for work.
 *
 * W1 It never fetches more tasks than it may run at once. A function that has returned frees its slot before its result is
 *    reported, so that the same commit can hand off the next task. No more results than slots are reported that way.
 * W2 A function that throws fails its task as a worker's handler would; message and causes are kept. Where the call
 *    has `q:retry` it is the attempt of the call that has failed instead: the two budgets never overlap.
 *    A report is repeated until the engine has taken it or refused it permanently.
 * W3 A fetch that fails is tried again with a growing delay; `stop` waits for the functions under way.
 * W4 A task's lock is extended until its report is answered. If the task is gone, the function's signal is aborted.
 *    A function whose undoable call is interrupted keeps its lock while it finishes.
 * W5 A function that blocks the event loop loses its lock all the same. When its task comes back, the outcome of that call
 *    is reported under the new lock. Calling the function again would lose that lock too, and so on for ever.
 * W6 A function that could see the abort of its signal may have stopped halfway, so its outcome is never reported under a new
 *    lock. The function is called again. If every call loses its lock, a person must look, even if a lost lock uses no attempt.
 */
import { clearTimeout, setTimeout } from 'node:timers';
import { setTimeout as sleep } from 'node:timers/promises';
import { asError, isError } from '../base/as-error.ts';
import { growingDelayMs } from '../base/backoff.ts';
import { EngineError } from '../base/engine-error.ts';
import { chainLinkOf } from '../channels/pull/dispatch/chains.ts';
import type { LockedTask } from '../channels/pull/dispatch/claim-plan.ts';
import type { FetchDemand } from '../channels/pull/dispatch/open-fetch.ts';
import { StandingFetch } from '../channels/pull/dispatch/standing-fetch.ts';
import type { TaskService } from '../channels/pull/task-service.ts';
import { parseExactJson } from '../definitions/data/values/exact-json.ts';
import { toPlainJson } from '../definitions/data/values/plain-json.ts';
import type { DeploymentRegistry } from '../engine/deployments/registry.ts';
import type { Service } from '../engine/ports/service.ts';
import type { LockProof } from '../engine/ports/task-completion.ts';
import { storedText } from '../engine/tasks/failure-text.ts';
import type { Log } from '../engine/telemetry/observe.ts';
import { causesOf, detailsOf } from '../worker/attempt/causes.ts';
import { ignoredErrors } from '../worker/attempt/ignored-errors.ts';
import {
  optionFields,
  RESULT_AFTER_STOP,
  STOPPED_WITHOUT_RESULT,
  unlockDelayOf,
} from '../worker/attempt/outcome.ts';
import { Publisher } from '../worker/attempt/publisher.ts';
import { amendedFailure } from '../worker/attempt/refusals.ts';
import { NonRetryableError, RetryableError } from '../worker/errors.ts';
import { wholeJson } from '../worker/http/whole-json.ts';
import { warningsOf } from '../worker/ignored-options.ts';
import { delayMsOf } from '../worker/retry-after.ts';
import { warnOnce } from '../worker/warn-once.ts';
import { codeRegistry } from './api/errors/code-registry.ts';
import { mendText, requireJson } from './api/http/json-body.ts';
import { jsonResult } from './api/json-result.ts';
import { failureParser } from './api/rest/tasks/outcome-routes.ts';
import { encodeTask } from './api/rest/tasks/task-json.ts';
import { FUNCTION_FAILED, hasRetry } from './call-retry.ts';
import type { RegisteredFunction, RegisteredTask } from './registered-function.ts';
import { bpmnErrorOf, isBpmnError } from './thrown-bpmn-error.ts';
import { isUnusableResult, MissingResultError, requireWhole } from './whole-result.ts';

export interface RegisteredWorkerOptions {
  readonly functions: Readonly<Record<string, RegisteredFunction>>;
  readonly tasks: TaskService;
  readonly deployments: Pick<DeploymentRegistry, 'loadedModel'>;
  readonly workerId: string;
  readonly concurrency: number;
  readonly log: Log;
}

type Outcome = { readonly result: unknown } | { readonly thrown: unknown };

interface Call {
  readonly outcome: Promise<Outcome>;
  readonly work: AbortController;
  /** The function had taken its signal, and that was aborted before the function ended. An interruption does not count. */
  readonly wasStopped: () => boolean;
}

const maxDelayMs = 5_000;
const MIN_WAIT_MS = 1_000;
/** The most unreported outcomes that are kept, because their tasks may never come back to this replica. */
const MAX_KEPT_CALLS = 64;
/** The value is a guess. Two outages in a row can happen. */
const MAX_STOPPED_CALLS = 3;
const ALWAYS_STOPPED = {
  errorMessage: `the function has lost its lock in ${MAX_STOPPED_CALLS} calls, and each may have had its effect; if it blocks the event loop, give it a longer lock`,
  outcome: 'unknown',
  retryable: false,
};

export class RegisteredWorker implements Service {
  readonly #options: RegisteredWorkerOptions;
  readonly #channels: readonly string[];
  readonly #parseFailure: ReturnType<typeof failureParser>;
  readonly #running = new Set<Promise<void>>();
  /** The calls whose outcome the engine has not accepted. The key has the retries left, so an accepted failure changes it. */
  readonly #calls = new Map<string, Call>();
  /** Counts the calls that were stopped (W6), under the same keys. */
  readonly #stopCounts = new Map<string, number>();
  #stopping = new AbortController();
  #loop: Promise<void> | null = null;
  #fetch: StandingFetch<FetchDemand> | null = null;
  #busySlots = 0;

  constructor(options: RegisteredWorkerOptions) {
    this.#options = options;
    this.#parseFailure = failureParser(options.tasks.limits);
    this.#channels = Object.keys(options.functions).map((name) => `registered:${name}`);
  }

  start(): Promise<void> {
    if (this.#loop === null && this.#channels.length > 0) {
      this.#stopping = new AbortController();
      this.#loop = this.#poll();
    }
    return Promise.resolve();
  }

  /** The test engine calls this, because it fetches tasks itself and does not start this worker. */
  execute(task: LockedTask, work: AbortController): Promise<void> {
    return this.#execute(task, () => {}, work);
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#loop;
    this.#loop = null;
    await Promise.all(this.#running);
  }

  async #poll(): Promise<void> {
    let failures = 0;
    while (!this.#stopping.signal.aborted) {
      try {
        await this.#stand();
        failures = 0;
      } catch (error) {
        failures += 1;
        this.#options.log.warn('registered-fetch-failed', { failures, error: messageOf(error) });
        await this.#pause(growingDelayMs(failures, 100, maxDelayMs));
      }
    }
  }

  #stand(): Promise<void> {
    const { tasks, workerId, concurrency } = this.#options;
    this.#fetch = new StandingFetch<FetchDemand>({
      demand: {
        workerId,
        channels: this.#channels,
        access: { scope: null },
        maxTasks: concurrency - this.#busySlots,
        lockDurationMs: null,
        // With a ceiling of zero on waits, the loop would spin.
        waitMs: Math.max(tasks.limits.wait.max, MIN_WAIT_MS),
      },
      chains: tasks.chains,
      fetch: async (part, signal) => (await tasks.fetch(part, signal)).tasks,
      deliver: (fetched) => fetched.forEach((task) => this.#run(task)),
    });
    return this.#fetch.run(this.#stopping.signal);
  }

  #run(task: LockedTask): void {
    let hasSlot = true;
    const freeSlot = (): void => {
      if (!hasSlot) return;
      hasSlot = false;
      this.#busySlots -= 1;
      this.#fetch?.add(1);
    };
    let answered: (() => void) | undefined;
    const onResult = (): void => {
      const link = chainLinkOf(task);
      if (link !== null) answered = this.#fetch?.keepFor(link);
      if (this.#running.size - this.#busySlots < this.#options.concurrency) freeSlot();
    };
    this.#busySlots += 1;
    const run = this.#execute(task, onResult)
      .catch((error: unknown) => {
        this.#options.log.warn('registered-report-failed', { taskId: task.id, error: messageOf(error) });
      })
      .finally(() => {
        this.#running.delete(run);
        answered?.();
        freeSlot();
      });
    this.#running.add(run);
  }

  async #execute(task: LockedTask, onResult: () => void, work = new AbortController()): Promise<void> {
    const lock = { taskId: task.id, workerId: this.#options.workerId, lockToken: task.lockToken };
    const key = `${task.id} ${task.retries}`;
    if (this.#stopCounts.get(key) === MAX_STOPPED_CALLS) {
      await this.#fail(lock, ALWAYS_STOPPED);
      return void this.#stopCounts.delete(key);
    }
    const kept = this.#calls.get(key);
    const call = kept ?? this.#call(task, lock, work);
    keep(this.#calls, key, call);
    const stopKeeping = this.#keepLock(task, lock, call.work);
    try {
      const outcome = await call.outcome;
      if (call.wasStopped()) {
        if (this.#calls.get(key) === call) {
          this.#calls.delete(key);
          keep(this.#stopCounts, key, (this.#stopCounts.get(key) ?? 0) + 1);
        }
        if (kept !== undefined) {
          stopKeeping();
          const refusal = await this.#settle(lock, () => this.#options.tasks.readHeld(lock));
          return refusal === null ? await this.#execute(task, onResult, work) : undefined;
        }
      }
      if ('result' in outcome) onResult();
      await this.#report(task, lock, outcome, call.work.signal);
      this.#calls.delete(key);
    } finally {
      stopKeeping();
    }
  }

  #call(task: LockedTask, lock: LockProof, work: AbortController): Call {
    let publisher: Publisher | undefined;
    let wasStopped = false;
    const name = task.channel.slice('registered:'.length);
    const run = async (): Promise<Outcome> => {
      const registered = this.#options.functions[name];
      if (registered === undefined) throw new Error(`no function ${name} is registered`);
      // The task is copied through JSON, as any worker sees it, so that a function cannot change the engine's objects.
      const seen = {
        ...(JSON.parse(encodeTask(task)) as RegisteredTask & { body: unknown }),
        taskId: task.id,
      };
      const usage = { hasTakenSignal: false };
      const takeSignal = (): AbortSignal => {
        usage.hasTakenSignal = true;
        return work.signal;
      };
      const publish = (value: unknown): Promise<void> => {
        publisher ??= this.#publisher(lock, work);
        return publisher.publish(value, () => (usage.hasTakenSignal = true));
      };
      // These are not enumerable, so that a function can still copy or serialise its task.
      const given = Object.defineProperties(seen, {
        signal: { get: takeSignal },
        publish: { value: publish },
      });
      try {
        const result = await registered(seen.body, given);
        if (isError(result)) throw result;
        if (usage.hasTakenSignal && isInterrupted(task, work.signal)) this.#checkReturn(task, result);
        if (result === undefined && task.needsResult) throw new MissingResultError();
        requireWhole(result, 'the result', this.#options.log);
        return { result };
      } catch (thrown) {
        if (isBpmnError(thrown))
          requireWhole(thrown.variables, 'the variables of the BPMN error', this.#options.log);
        throw thrown;
      } finally {
        wasStopped = usage.hasTakenSignal && work.signal.aborted && !isInterrupted(task, work.signal);
        if (publisher !== undefined) await publisher.close();
      }
    };
    return { work, outcome: run().catch((thrown: unknown) => ({ thrown })), wasStopped: () => wasStopped };
  }

  #publisher(lock: LockProof, work: AbortController): Publisher {
    const { tasks, log } = this.#options;
    const warn = (notice: string): void => {
      if (!work.signal.aborted) log.warn('registered-publish', { taskId: lock.taskId, notice });
    };
    const send = async (text: string, sequence: number): Promise<void> => {
      const json = toPlainJson(requireJson(parseExactJson(mendText(Buffer.from(text)))));
      const refusal = await this.#settle(lock, () => tasks.publish(lock, { json, sequence }));
      if (refusal === null) return;
      throw asError(abortIfGone(work, refusal) ? work.signal.reason : refusal);
    };
    return new Publisher({ send, stringify: (value) => wholeJson(value, warn), log: warn });
  }

  /** Applies the SDK's rule of `afterSeenInterruption`. @throws Error if the outcome of the function's work is unknown */
  #checkReturn({ id: taskId }: LockedTask, result: unknown): void {
    if (result === undefined || result === null) throw new Error(STOPPED_WITHOUT_RESULT);
    this.#options.log.warn('registered-result-after-stop', { taskId, notice: RESULT_AFTER_STOP });
  }

  /** Keeps extending a lock until the returned function is called. */
  #keepLock(task: LockedTask, lock: LockProof, work: AbortController): () => void {
    const lockMs = Math.ceil(task.lockMs);
    let hasEnded = false;
    const extend = async (): Promise<void> => {
      const hasSeenStop = isInterrupted(task, work.signal);
      try {
        await this.#options.tasks.extend(lock, lockMs, { hasSeenStop, isAtLeast: true });
      } catch (error) {
        if (!hasEnded && abortIfGone(work, error))
          return !hasSeenStop && isInterrupted(task, work.signal) ? extend() : undefined;
      }
      if (!hasEnded) timer.refresh();
    };
    const timer = setTimeout(() => void extend(), lockMs / 3).unref();
    return () => {
      hasEnded = true;
      clearTimeout(timer);
    };
  }

  #warnOfIgnored(thrown: unknown): void {
    const { log } = this.#options;
    for (const line of warningsOf(thrown))
      warnOnce((notice) => log.warn('registered-option-ignored', { notice }), line);
    for (const line of ignoredErrors(thrown))
      warnOnce((notice) => log.warn('registered-error-ignored', { notice }), line);
  }

  /** An outcome that the engine refuses permanently is reported as a failure. @throws if that report is refused too. */
  async #report(task: LockedTask, lock: LockProof, outcome: Outcome, signal: AbortSignal): Promise<void> {
    const { tasks, deployments, log } = this.#options;
    const completion = { completionId: `${task.id}-${task.generation}`, ...lock };
    const thrown = 'thrown' in outcome ? outcome.thrown : null;
    this.#warnOfIgnored(thrown);
    let cause: unknown = thrown ?? 'the function threw nothing that could be kept';
    if ('result' in outcome) {
      const result = task.needsResult ? outcome.result : (outcome.result ?? {});
      cause = await this.#settle(lock, () => tasks.complete({ result: jsonResult(result), ...completion }));
    } else if (isBpmnError(thrown)) {
      cause = await this.#settle(lock, () => tasks.raiseError({ ...completion, ...bpmnErrorOf(thrown) }));
    }
    if (cause === null || (await this.#retryLater(lock, cause))) return;
    const message = messageOf(cause);
    const isUnusable = isUnusableResult(cause);
    // The task must stay if its function was aborted, or if only its result is refused.
    const isInDoubt =
      cause instanceof MissingResultError ||
      (task.policy.isUndoable === true && (signal.aborted || isUnusable || 'result' in outcome));
    const details =
      cause === thrown && !(cause instanceof MissingResultError) ? detailsOf([thrown], 'summary') : null;
    if (!isInDoubt && !isUnusable && hasRetry(deployments.loadedModel(task.deploymentId), task)) {
      // No task is left to hold the details, and the log must not get messages, which may quote data.
      if (details !== null)
        log.warn('registered-call-failed', {
          instanceId: task.instanceId,
          causes: causesOf(thrown).map(({ kind }) => storedText(kind, 200)),
        });
      const askedMs = cause instanceof RetryableError ? delayMsOf(cause.retryAfter) : null;
      const minDelayMs = this.#allowedDelayMs(lock, askedMs ?? 0);
      const refusal = await this.#settle(lock, () =>
        tasks.failCall(lock, { code: codeOf(cause), message, minDelayMs, ...doubtOf(cause) }),
      );
      if (refusal !== null) throw asError(refusal);
      return;
    }
    await this.#fail(lock, {
      errorMessage: message,
      ...(details !== null && { errorDetails: details }),
      ...(isUnusable && { retryable: false }),
      ...((cause instanceof RetryableError || cause instanceof NonRetryableError) && {
        ...(cause.details !== null && { errorDetails: cause.details }),
        ...optionFields(cause),
      }),
    });
  }

  /** Unlocks the task with a delay if its function has asked for that, and returns whether it did. */
  async #retryLater(lock: LockProof, thrown: unknown): Promise<boolean> {
    const askedMs = delayMsOf(unlockDelayOf(thrown));
    if (askedMs === null) return false;
    const delayMs = this.#allowedDelayMs(lock, askedMs);
    return (await this.#settle(lock, () => this.#options.tasks.unlock(lock, { delayMs }))) === null;
  }

  #allowedDelayMs({ taskId }: LockProof, askedMs: number): number {
    const { tasks, log } = this.#options;
    const { max: delayMs, maxKey: setting } = tasks.limits.retryTimeout;
    if (askedMs > delayMs) log.warn('registered-delay-lowered', { taskId, askedMs, delayMs, setting });
    return Math.min(askedMs, delayMs);
  }

  /** Reports a failure, and amends a field that the engine refuses as the SDK does. */
  async #fail(lock: LockProof, fields: Readonly<Record<string, unknown>>): Promise<void> {
    const refusal = await this.#settle(lock, () =>
      this.#options.tasks.fail(this.#parseFailure(lock, fields)),
    );
    if (refusal === null) return;
    const isOfField =
      refusal instanceof EngineError && refusal.code === 'SUTRA.EXTERNAL_TASK.REQUEST_INVALID';
    const amended = isOfField ? amendedFailure(fields, refusal.attributes) : null;
    if (amended === null) throw asError(refusal);
    this.#options.log.warn('registered-failure-amended', { taskId: lock.taskId, error: messageOf(refusal) });
    await this.#fail(lock, amended);
  }

  /**
   * Repeats the report after a temporary refusal, such as a busy instance or an outage, so that finished work is not done
   * again.
   * @returns null, or the error that refused the report permanently.
   * @throws the temporary refusal, if the worker is stopping.
   */
  async #settle({ taskId }: LockProof, report: () => Promise<unknown>): Promise<unknown> {
    for (let failures = 1; ; failures += 1) {
      try {
        await report();
        return null;
      } catch (error) {
        if (!isPassing(error)) return error;
        if (this.#stopping.signal.aborted) throw error;
        this.#options.log.warn('registered-completion-put-off', {
          taskId,
          failures,
          error: messageOf(error),
        });
        await this.#pause(growingDelayMs(failures, 100, maxDelayMs));
      }
    }
  }

  #pause(delayMs: number): Promise<void> {
    return sleep(delayMs, undefined, { signal: this.#stopping.signal }).catch(() => undefined);
  }
}

function keep<Kept>(kept: Map<string, Kept>, key: string, value: Kept): void {
  kept.set(key, value);
  const [oldest] = kept.keys();
  if (oldest !== undefined && kept.size > MAX_KEPT_CALLS) kept.delete(oldest);
}

/** Aborts a function's signal if the engine's refusal says that its task is gone, and returns whether it does. */
export function abortIfGone(work: AbortController, refusal: unknown): boolean {
  const why = refusal instanceof EngineError ? refusal.attributes['reason'] : undefined;
  if (why !== undefined)
    work.abort(Object.assign(new Error(messageOf(refusal), { cause: refusal }), { why }));
  return why !== undefined;
}

/** A function that has thrown may have had its effect, unless its error says otherwise. */
function doubtOf(thrown: unknown): { readonly isInDoubt?: true } {
  const outcome =
    thrown instanceof RetryableError || thrown instanceof NonRetryableError ? thrown.outcome : null;
  return outcome === 'failed' || outcome === 'not_started' ? {} : { isInDoubt: true };
}

function isInterrupted({ policy }: LockedTask, signal: AbortSignal): boolean {
  const reason = signal.reason as { readonly why: string } | undefined;
  return policy.isUndoable === true && reason?.why === 'cancelled';
}

function isPassing(error: unknown): boolean {
  if (!(error instanceof EngineError)) return false;
  return error.attributes['retryable'] === true || codeRegistry.get(error.code)?.retry === 'safe';
}

/** Returns the error's `code`, such as Node's errors have, which `nonRetryableCodes` is matched against. */
function codeOf(error: unknown): string {
  const code = typeof error === 'object' && error !== null && 'code' in error ? error.code : null;
  return typeof code === 'string' && code !== '' ? code : FUNCTION_FAILED;
}

/** Never throws: a failure that could not be reported would use no retry. */
function messageOf(error: unknown): string {
  try {
    return String(isError(error) ? error.message : error);
  } catch {
    return 'the function threw a value that has no text';
  }
}
