/**
 * Takes the steps of running operations, one at a time. Every replica has this loop, so an operation outlives the replica
 * that began it.
 *
 * After each step the loop and the operation rest for twice as long as the step took. Live work so has at least two thirds
 * of the time to itself, on any machine and under any load.
 */
import { EngineError } from '../../base/engine-error.ts';
import { WakeLoop } from '../../base/wake-loop.ts';
import type { Database } from '../store/driver/database.ts';
import {
  endOperationStep,
  nextOperationDue,
  takeOperation,
  type OperationRow,
  type StepEnd,
} from '../store/operations/operations.ts';
import type { Log } from '../telemetry/observe.ts';
import { errorLabel, refusalKind } from './refusal.ts';

const REST_FACTOR = 2;
const MIN_REST_MS = 5;
/** The rest after a step is capped, because a very long step has mostly waited for a lock. */
const MAX_REST_MS = 2_000;
/** An idle replica polls this often, to take over the operations of a replica that has died. */
const POLL_MS = 5_000;

export interface OperationLoopOptions {
  readonly database: Database;
  readonly log: Log;
  readonly heldSince?: Date | undefined;
  readonly takeStep: (operation: OperationRow) => Promise<StepEnd>;
}

export class OperationLoop extends WakeLoop {
  constructor(options: OperationLoopOptions) {
    super({
      firstDelayMs: 0,
      pass: () => pass(options),
      onFailure: (error, failures, delayMs) =>
        options.log.warn('operation.step-failed', { cause: errorLabel(error), failures, delayMs }),
    });
  }
}

async function pass({ database, log, heldSince, takeStep }: OperationLoopOptions): Promise<number> {
  const startedAt = performance.now();
  const { dueInMs } = await nextOperationDue(database, heldSince ?? null);
  if (dueInMs === null) return POLL_MS;
  const operation = dueInMs > 0 ? null : await takeOperation(database, heldSince ?? null);
  if (operation === null) return Math.max(dueInMs, MIN_REST_MS);
  const end = await takeStep(operation).catch((error: unknown): StepEnd => {
    // The filter is now refused and a retry would not help, so the operation stops.
    if (error instanceof EngineError && refusalKind(error) === 'refused')
      return { ...operation, stopCode: error.code };
    throw error;
  });
  const restMs = Math.min(Math.max(REST_FACTOR * (performance.now() - startedAt), MIN_REST_MS), MAX_REST_MS);
  const after = await endOperationStep(database, operation.id, restMs, end);
  if (after?.state === 'done') log.info('operation.done', { operationId: operation.id, ...after });
  if (after?.state === 'paused')
    log.warn('operation.paused', {
      operationId: operation.id,
      cause: end.stopCode ?? end.waitCode ?? null,
      ...after,
    });
  return restMs;
}
