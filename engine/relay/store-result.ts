/**
 * Stores the result of an outgoing request while its outbox row is still hidden from other replicas.
 *
 * Y1 It retries while the database is unavailable or the engine is at capacity, and gives up just before the row's
 *    visibility timeout. The row then becomes due again, and is sent again with the same idempotency key.
 * Y2 An outage grace keeps the row hidden until after the outage, so it then retries for much longer.
 * Y3 A replica that was cut off alone gets no grace, and another may have sent the request again. A late failure is then
 *    dropped, because it says nothing about that attempt.
 */
import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { backoffDelayMs } from '../../base/backoff.ts';
import { EngineError } from '../../base/engine-error.ts';
import { withPublicKey } from '../core/keys/public-key.ts';
import type { Delivery, DeliveryFailure, DeliveryResult, RemoteResponse } from '../ports/transport.ts';
import { awaitsRepair, errorLabel, refusalKind } from '../scheduler/refusal.ts';
import { raiseLostSuccess, raiseNotUndone } from '../store/instances/call-incidents.ts';
import { OTHER_RESULT, verdictOnResolution } from '../store/instances/history-search.ts';
import { findInboxRows } from '../store/instances/inbox.ts';
import { noteDroppedResult } from '../store/instances/interrupted-calls.ts';
import { prolongDelivery } from '../store/outbox/delivery.ts';
import { markDeliveryInDoubt } from '../store/outbox/doubt.ts';
import { readDeliveryState } from '../store/queries/deliveries.ts';
import { engineFailure } from './attempt-outcome.ts';
import type { DeliveryPassOptions } from './delivery-pass.ts';

/** The pause between tries grows, because a busy instance is free within milliseconds and a database is not. It is a guess. */
const SETTLE_BACKOFF = { baseDelayMs: 50, maxDelayMs: 2_000, jitter: true } as const;

/** The SDKs repeat a report for as long. The result keeps its place among the requests meanwhile, which bounds its memory. */
const UNDER_GRACE_MS = 15 * 60_000;

/** The obstacle of a result whose instance, record or outbox row is locked. */
const BUSY = 'SUTRA.INTAKE.INSTANCE_BUSY';

/** The obstacle of a late failure whose attempt is no longer the row's latest (Y3). */
const OVERTAKEN = 'a later attempt';

const GIVEN_UP = 'its request had been given up';

export interface RetryTerms {
  /** The claim has hidden the row for this long. */
  readonly visibilityMs: number;
  /** No try begins after this time of `performance.now()`, unless there is an outage grace. */
  readonly untilMs: number;
  /** After the abort, one last try is made. */
  readonly halt: AbortSignal;
  /** Is called each time a lock is in the way, and returns the shortest pause between later tries. */
  readonly onBlocked: () => number;
}

export async function storeResult(
  options: DeliveryPassOptions,
  delivery: Delivery,
  result: DeliveryResult,
  { visibilityMs, untilMs, halt, onBlocked }: RetryTerms,
): Promise<void> {
  const lastTryAt = (options.runner.outageGraceMs ?? 0) > 0 ? performance.now() + UNDER_GRACE_MS : untilMs;
  for (let failures = 1; ; failures += 1) {
    const isLateFailure = performance.now() >= untilMs && !isSuccess(result);
    const obstacle =
      (isLateFailure ? await renewClaim(options, delivery, visibilityMs) : null) ??
      (await trySettle(options, delivery, result));
    if (obstacle === null) return;
    const minDelayMs = obstacle === BUSY ? onBlocked() : 0;
    const delayMs = Math.max(
      backoffDelayMs(SETTLE_BACKOFF, failures, options.random),
      failures > 1 ? minDelayMs : 0,
    );
    if (obstacle === OVERTAKEN || halt.aborted || performance.now() + delayMs >= lastTryAt) {
      const { transport, log } = options;
      log.warn('outbox.result-dropped', {
        transport,
        deliveryId: delivery.id,
        result: result.kind,
        obstacle,
      });
      return;
    }
    // The sleep rejects only after the abort.
    await sleep(delayMs, undefined, { signal: halt, ref: false }).catch(() => undefined);
  }
}

function isSuccess(result: DeliveryResult): boolean {
  return result.kind === 'delivered' || (result.kind === 'answered' && result.status < 300);
}

/** Keeps other replicas from beginning an attempt while this one is settled. Returns null, or else the obstacle. */
function renewClaim(
  { runner }: DeliveryPassOptions,
  delivery: Delivery,
  visibilityMs: number,
): Promise<string | null> {
  return prolongDelivery(runner, delivery, visibilityMs).then(
    (isHeld) => (isHeld ? null : OVERTAKEN),
    errorLabel,
  );
}

/** Returns null if the result was stored, or else the code of the obstacle. */
async function trySettle(
  options: DeliveryPassOptions,
  delivery: Delivery,
  result: DeliveryResult,
): Promise<string | null> {
  const { settlement } = options;
  try {
    if (result.kind === 'answered' && delivery.expectsAnswer)
      return await enterAnswer(options, delivery, result);
    if ('error' in result) await settlement.failed(delivery, result);
    else if ('acceptedWith' in result) await settlement.accepted(delivery, result.acceptedWith);
    else await settlement.delivered(delivery);
    if (settlement.mayHaveKept(delivery) && (await doubtIfKept(options, delivery)))
      await noteDropped(options, delivery, `${GIVEN_UP}, although the service has accepted it`);
    return null;
  } catch (error) {
    return errorLabel(error);
  }
}

/** The answer's own turn deletes the row; only its refusal is settled here. */
async function enterAnswer(
  options: DeliveryPassOptions,
  delivery: Delivery,
  answer: RemoteResponse,
): Promise<string | null> {
  const { settlement, loopback, meter, transport } = options;
  try {
    const outcome = await loopback.deliverFromOutbox(delivery, answer);
    if (outcome === 'busy') return BUSY;
    if (outcome === 'done') meter.add('sutra_outbox_delivered_total', 1, { transport });
    if (outcome === 'gone' && answer.status < 300) await noteDroppedAnswer(options, delivery);
    return null;
  } catch (error) {
    const kind = refusalKind(error);
    if (kind === 'outage' || kind === 'pressed' || awaitsRepair(error)) return errorLabel(error);
    const failure =
      kind === 'refused' && error instanceof EngineError
        ? failureOfRefusal(error, answer)
        : engineFailure(`taking the answer in failed: ${errorLabel(error)}`);
    await settlement.failed(delivery, { ...failure, mayHaveArrived: true });
    return null;
  }
}

/** If the instance is blocked, only the incident can tell a person what the service did. */
function failureOfRefusal({ code, message }: EngineError, { status }: RemoteResponse): DeliveryFailure {
  const withStatus = `the service answered ${String(status)}, but ${message}`;
  return engineFailure(code === 'SUTRA.CORE.BLOCKED' ? withStatus : message, code);
}

/** The row has also gone if the instance got the same answer in another way, and then nothing was dropped. */
async function noteDroppedAnswer(options: DeliveryPassOptions, delivery: Delivery): Promise<void> {
  const { runner } = options;
  const { tenant, module, channel, idempotencyKey } = withPublicKey(delivery);
  const { rows } = await findInboxRows(runner, [{ tenant, module, channel, dedupKey: idempotencyKey }], []);
  if (rows.length > 0) return noteIfContradicting(options, delivery);
  // The call of a poisoned row still waits, and its undo steps can still run.
  if (await doubtIfKept(options, delivery))
    return noteDropped(options, delivery, `${GIVEN_UP}, although it has succeeded`);
  await raiseNotUndone(runner, delivery.undoableCall);
  await noteDropped(options, delivery);
}

/** An operator's result is not the same answer as a success if the call's `throws` have made an error of it, or still may. */
async function noteIfContradicting(options: DeliveryPassOptions, delivery: Delivery): Promise<void> {
  const verdict = await verdictOnResolution(options.runner, withPublicKey(delivery));
  if (verdict === null || verdict === 'success') return;
  if (verdict === 'error' && delivery.undoableCall)
    await raiseLostSuccess(options.runner, delivery.undoableCall);
  await noteDropped(options, delivery, OTHER_RESULT);
}

/** Tells whether the row has outlasted its success. A saga must then not conclude that nothing was done, whatever a later attempt got. */
async function doubtIfKept({ runner }: DeliveryPassOptions, { id }: Delivery): Promise<boolean> {
  await markDeliveryInDoubt(runner, id);
  return (await readDeliveryState(runner, id)) !== null;
}

async function noteDropped(
  { runner, log }: DeliveryPassOptions,
  delivery: Delivery,
  why?: string,
): Promise<void> {
  const { instanceId, elementId, channel, idempotencyKey } = withPublicKey(delivery);
  const result = { instanceId, elementId, channel, idempotencyKey };
  if (!(await noteDroppedResult(runner, { ...result, ...(why !== undefined && { why }) })))
    log.warn('result.dropped', result);
}
