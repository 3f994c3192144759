/**
 * Shuts down step by step, within one time limit for all steps. A second signal ends the process at once.
 *
 * States: running → stopping → stopped. `shutdown` may be called any number of times; it runs once.
 *
 * - A step that fails or is late does not keep the later ones from running.
 * - After the limit the process may exit: `shutdown` resolves with the names of the unfinished steps.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { Log } from '../engine/telemetry/observe.ts';

export interface ShutdownStep {
  readonly name: string;
  readonly run: () => Promise<void> | void;
}

export interface LifecycleOptions {
  /** The steps run in this order, for example: stop accepting, answer waiting fetches, drain requests, stop the intake, close. */
  readonly steps: readonly ShutdownStep[];
  readonly log: Log;
  /** The limit holds for all steps together, and unfinished ones are then abandoned. Default: 30 s. */
  readonly limitMs?: number;
}

const DEFAULT_LIMIT_MS = 30_000;

export interface ShutdownReport {
  /** Steps that failed or were not done in time, in order. */
  readonly unfinished: readonly string[];
}

export class Lifecycle {
  readonly #options: LifecycleOptions;
  #shutdown: Promise<ShutdownReport> | null = null;

  constructor(options: LifecycleOptions) {
    this.#options = options;
  }

  get isStopping(): boolean {
    return this.#shutdown !== null;
  }

  /** Runs the shutdown steps once, however often it is called. It never rejects. */
  shutdown(reason: string): Promise<ShutdownReport> {
    this.#shutdown ??= this.#runSteps(reason);
    return this.#shutdown;
  }

  async #runSteps(reason: string): Promise<ShutdownReport> {
    const { steps, log, limitMs = DEFAULT_LIMIT_MS } = this.#options;
    log.info('lifecycle.stopping', { reason });
    const finished = new AbortController();
    // The timer keeps the process alive, so that a step that can never finish is still reported.
    const late = delay(limitMs, 'late', { signal: finished.signal }).catch(() => 'late');
    const unfinished: string[] = [];
    for (const step of steps) {
      const outcome = await Promise.race([attempt(step), late]);
      if (outcome === 'done') continue;
      unfinished.push(step.name);
      if (outcome === 'late') log.warn('lifecycle.step-late', { step: step.name, limitMs });
      else log.error('lifecycle.step-failed', { step: step.name, error: outcome });
    }
    finished.abort();
    log.info('lifecycle.stopped', { reason, unfinished });
    return { unfinished };
  }
}

/** Runs a step, and resolves with its error if it fails. After the time limit, steps still start but are not awaited. */
function attempt(step: ShutdownStep): Promise<unknown> {
  return Promise.resolve()
    .then(step.run)
    .then(
      () => 'done',
      (error: unknown) => error ?? new Error('rejected without a reason'),
    );
}

export interface SignalSource {
  on(signal: 'SIGINT' | 'SIGTERM', listener: () => void): unknown;
  off(signal: 'SIGINT' | 'SIGTERM', listener: () => void): unknown;
}

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;
/** A shell reports 128 plus the signal's number for a process that an interrupt has ended. */
const EXIT_CODE_OF_SECOND_SIGNAL = 130;

/**
 * The first signal shuts down and then exits (0, or 1 when a step was unfinished); the second exits at once.
 * Returns the function that removes the listeners.
 */
export function shutdownOnSignals(
  lifecycle: Lifecycle,
  exit: (code: number) => void,
  source: SignalSource = process,
): () => void {
  const listeners = SIGNALS.map((signal) => {
    const listener = (): void => {
      if (lifecycle.isStopping) {
        exit(EXIT_CODE_OF_SECOND_SIGNAL);
        return;
      }
      void lifecycle.shutdown(signal).then(({ unfinished }) => {
        exit(unfinished.length === 0 ? 0 : 1);
      });
    };
    source.on(signal, listener);
    return [signal, listener] as const;
  });
  return () => {
    for (const [signal, listener] of listeners) source.off(signal, listener);
  };
}
