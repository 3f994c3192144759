/**
 * Runs `advance` on one instance of a batch, with the parts and records that the turn needs.
 *
 * - A turn starts with at most the part that it concerns, and gets all parts if it asks for them.
 * - If it asks for a row that was not read, the row is added to the batch's needs and the answer is `busy`. No caller
 *   sees that answer, because the batch is applied again.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { heapLimits } from '../../../base/heap-limits.ts';
import { isOfNewerRelease } from '../../../definitions/data/values/value-codec.ts';
import type { CostLimits } from '../../../definitions/feel.ts';
import { advance } from '../../core/advance.ts';
import { addEntries, type HistorySummary } from '../../core/migration/history-summary.ts';
import { calledIn, deploymentsIn } from '../../core/state/called-instance.ts';
import type { AdvanceResult } from '../../core/state/effect.ts';
import { NOT_BEGUN, type RequestState } from '../../core/state/interrupted-call.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import type { AdvanceContext, RecordReader, Sender, Stimulus } from '../../core/state/stimulus.ts';
import { isHold, misfitRefusal, type Holds } from '../../deployments/hold/holds.ts';
import { misfitOf } from '../../deployments/hold/misfit.ts';
import type { RecordRequest } from '../../store/instances/data-records.ts';
import { partOfKey } from '../../turns/implicit-key.ts';
import type { PartChoice } from '../../turns/instance-parts.ts';
import type { InstanceWork } from '../../turns/instance-work.ts';
import type { CallTargets } from './call-targets.ts';
import { refusedChannels, refusedTarget, type MigrationState } from './migration-target.ts';
import type { MissingRows } from './missing-rows.ts';
import type { RecordView } from './record-view.ts';
import type { TurnTime } from './turn-time.ts';

export interface AdvanceState extends MigrationState {
  readonly time: TurnTime;
  readonly costLimits: CostLimits;
  readonly keySecret?: (() => string) | undefined;
  readonly calls: CallTargets;
  readonly holds: Holds;
  /** The refusals of the deployments that the batch needs, and that do not compile. */
  readonly unreadable: ReadonlyMap<string, EngineError>;
  /** This is null until a turn asks. It holds the requests by instance or part, and then by idempotency key. */
  readonly requests: ReadonlyMap<string, ReadonlyMap<string, RequestState>> | null;
  /** This too is null until a turn asks. The keys are the ids of instances. */
  readonly histories: ReadonlyMap<
    string,
    { readonly summary: HistorySummary; readonly turnCount: number }
  > | null;
  readonly calledDeployments: ReadonlyMap<string, readonly string[]> | null;
  readonly undelivered: ReadonlyMap<string, readonly Sender[]> | null;
}

/** A commit reads no longer history. This is a guess at how many turns it can read in well under a second. */
const MAX_HISTORY_TURNS = 10_000;

/**
 * A commit reads so many turns of all histories together, because other work waits for it. The remaining instances are busy.
 * With less, an operation of the highest concurrency could run out of tries.
 */
const MAX_BATCH_HISTORY_TURNS = 3 * MAX_HISTORY_TURNS;

export type Advanced =
  | {
      readonly kind: 'advanced';
      readonly result: Extract<AdvanceResult, { kind: 'advanced' }>;
      /** The parts that the turn was given. */
      readonly choice: PartChoice;
    }
  | { readonly kind: 'busy' }
  | { readonly kind: 'refused'; readonly error: EngineError };

/** Asks for the time only when `nowMs` is read. */
class TurnContext implements AdvanceContext {
  readonly instanceId: string;
  readonly deploymentId: string;
  readonly lastTurnAtMs: number | undefined;
  readonly costLimits: CostLimits;
  readonly keySecret: (() => string) | undefined;
  readonly maxInstanceBytes = heapLimits.instanceBytes;
  readonly channels: AdvanceContext['channels'];
  readonly calls: CallTargets;
  readonly records: RecordReader;
  readonly takenAliases: ReadonlySet<string>;
  readonly #state: AdvanceState;
  readonly #work: InstanceWork;

  constructor(work: InstanceWork, state: AdvanceState, records: RecordView, taken: ReadonlySet<string>) {
    const { origin } = work;
    this.instanceId = origin.id;
    this.deploymentId = origin.deploymentId;
    this.lastTurnAtMs = origin.lastTurnAtMs;
    this.costLimits = state.costLimits;
    this.keySecret = state.keySecret;
    this.channels = state.calls.channelsOf(origin.deploymentId);
    this.calls = state.calls;
    this.records = records.reader(origin.tenant);
    this.takenAliases = taken;
    this.#state = state;
    this.#work = work;
  }

  hasSubjectKeys(deploymentId: string): boolean {
    return (this.#state.models.get(deploymentId)?.subjectKeys?.length ?? 0) > 0;
  }

  get nowMs(): number {
    return this.#state.time.nowMs;
  }

  deadlineAfter(timeoutMs: number): number {
    return this.#state.time.deadlineAfter(timeoutMs);
  }

  history(): HistorySummary | null | undefined {
    const { readTurn, journal } = this.#work;
    if (readTurn > MAX_HISTORY_TURNS) return null;
    const stored = this.#state.histories?.get(this.instanceId);
    if (stored === undefined) return undefined;
    if (stored.turnCount < readTurn) return null;
    if (journal.length === 0) return stored.summary;
    return addEntries(
      structuredClone(stored.summary),
      journal.flatMap(({ entries }) => entries),
    );
  }

  calledDeployments(): readonly string[] | undefined {
    const stored = this.#state.calledDeployments?.get(this.instanceId);
    return stored && [...stored, ...(this.#work.calls ?? [])].sort();
  }

  undelivered(): readonly Sender[] | undefined {
    const stored = this.#state.undelivered?.get(this.instanceId);
    return stored && [...stored, ...this.#work.sends.filter(({ expectsAnswer }) => !expectsAnswer)];
  }

  requestOf(key: string): RequestState | null | undefined {
    const known = this.#state.requests;
    const requests = known?.get(this.instanceId) ?? known?.get(ownerOf(this.instanceId, partOfKey(key)));
    if (requests === undefined) return undefined;
    // A request that an earlier turn of this batch has made has no row yet.
    return (
      requests.get(key) ?? (this.#work.sends.some((send) => send.idempotencyKey === key) ? NOT_BEGUN : null)
    );
  }
}

export class WorkAdvance {
  readonly #state: AdvanceState;
  readonly #records: RecordView;
  readonly #needs: MissingRows;

  constructor(state: AdvanceState, records: RecordView, needs: MissingRows) {
    this.#state = state;
    this.#records = records;
    this.#needs = needs;
  }

  /** @param parts the parts of the snapshot that the stimulus is known to concern */
  run(
    work: InstanceWork,
    stimulus: Stimulus,
    parts: PartChoice,
    takenAliases: ReadonlySet<string>,
  ): Advanced {
    let choice = parts;
    for (;;) {
      const result = this.#advance(work, stimulus, choice, takenAliases);
      if (result instanceof EngineError) return { kind: 'refused', error: result };
      if (result.kind === 'refused') return { kind: 'refused', error: refusalOf(work, result) };
      if (result.kind === 'advanced') return { kind: 'advanced', result, choice };
      if (result.needsParts && choice !== 'all' && work.parts.areAllKnown) {
        choice = 'all';
        continue;
      }
      return this.#missing(work, result, choice);
    }
  }

  /** Notes the records that must be read or locked before the turn can go on. */
  lack(requests: readonly RecordRequest[]): { readonly kind: 'busy' } {
    for (const request of requests) {
      // A record that another commit has locked is requested again when the turn is retried.
      if (this.#records.availability(request) === 'missing') this.#needs.addRecord(request);
    }
    return { kind: 'busy' };
  }

  #missing(
    work: InstanceWork,
    result: Extract<AdvanceResult, { kind: 'incomplete' }>,
    choice: PartChoice,
  ): Advanced {
    const { id, tenant } = work.origin;
    const { needsParts, needsRequests, needsHistory, needsUndelivered, records } = result;
    if (result.needsCalledDeployments === true) {
      this.#needs.callsOf.add(id);
      return { kind: 'busy' };
    }
    if (needsUndelivered === true) {
      this.#needs.undeliveredOf.add(id);
      return { kind: 'busy' };
    }
    if (needsHistory === true) {
      if (this.#hasRoomForHistory(work)) this.#needs.historiesOf.set(id, work.readTurn);
      return { kind: 'busy' };
    }
    if (needsRequests === true) {
      // A turn of one run seldom concerns the requests of the thousands of others.
      const owner = ownerOf(id, choice);
      this.#needs.requestsOf.add(this.#state.requests?.has(owner) === true ? id : owner);
      return { kind: 'busy' };
    }
    if (needsParts && !work.parts.areAllKnown) this.#needs.partsOf.add(id);
    const requests = records
      .map((key) => ({ tenant, ...key }))
      .filter((request) => this.#records.availability(request) !== 'here');
    if (requests.length === 0 && (!needsParts || choice === 'all')) {
      const cause = new Error(`the core asks instance ${id} for what it was given`);
      return { kind: 'refused', error: turnFailed(work, cause) };
    }
    return this.lack(requests);
  }

  #hasRoomForHistory({ readTurn }: InstanceWork): boolean {
    let total = readTurn;
    for (const { turnCount } of this.#state.histories?.values() ?? []) total += turnCount;
    for (const turnCount of this.#needs.historiesOf.values()) total += turnCount;
    return total <= MAX_BATCH_HISTORY_TURNS;
  }

  #advance(
    work: InstanceWork,
    stimulus: Stimulus,
    choice: PartChoice,
    takenAliases: ReadonlySet<string>,
  ): AdvanceResult | EngineError {
    const { deploymentId, processId } = work.origin;
    const { calls, models } = this.#state;
    const snapshot = work.snapshotWith(choice);
    const refused = this.#holdOf(deploymentId, snapshot) ?? refusedTarget(work.origin, stimulus, this.#state);
    if (refused !== null) return refused;
    const process = calls.get(deploymentId, processId);
    if (process === null) return deploymentMissing(deploymentId, processId);
    for (const called of snapshot === null ? [] : calledIn(snapshot)) {
      if (!models.has(called)) return deploymentMissing(called, null);
    }
    const context = new TurnContext(work, this.#state, this.#records, takenAliases);
    try {
      const result = advance(process, snapshot, stimulus, context);
      if (stimulus.kind !== 'migrate' || snapshot === null || result.kind !== 'advanced') return result;
      return refusedChannels(snapshot, result, models) ?? result;
    } catch (cause) {
      // A replica that cannot read the secret of the keys is in an outage, like one that cannot read a payload.
      if (cause instanceof EngineError && cause.code === 'SUTRA.PERSISTENCE_UNAVAILABLE') throw cause;
      return turnFailed(work, cause);
    }
  }

  /** Returns the refusal if the instance is held (H1 in `hold/holds.ts`). */
  #holdOf(deploymentId: string, snapshot: Snapshot | null): EngineError | null {
    const { calls, holds, unreadable } = this.#state;
    if (snapshot?.status === 'completed' || snapshot?.status === 'terminated')
      return unreadable.get(deploymentId) ?? null;
    if (unreadable.size > 0) {
      for (const id of snapshot === null ? [deploymentId] : deploymentsIn(snapshot)) {
        const refusal = unreadable.get(id);
        if (refusal !== undefined) return refusal;
      }
    }
    const misfit = snapshot && misfitOf(snapshot, (id, processId) => calls.get(id, processId));
    if (snapshot === null || misfit === null) return null;
    // A replica that had not heard of a repair may have moved the instance after the others checked it.
    holds.onChange(snapshot.instanceId);
    return misfitRefusal(snapshot.instanceId, misfit);
  }
}

/** Names the requests of one part, or else those of the whole instance, for `lockRequests`. */
function ownerOf(instanceId: string, choice: PartChoice): string {
  return typeof choice === 'number' ? `${instanceId}:${choice}` : instanceId;
}

function refusalOf(
  work: InstanceWork,
  { code, message, isRetryable, reasons, attributes }: Extract<AdvanceResult, { kind: 'refused' }>,
): EngineError {
  return new EngineError(code, message, {
    attributes: {
      instanceId: work.isNew ? undefined : work.origin.id,
      retryable: isRetryable,
      ...(reasons === undefined ? {} : { reasons }),
      ...attributes,
    },
  });
}

function deploymentMissing(deploymentId: string, processId: string | null): EngineError {
  const message =
    processId === null
      ? `There is no deployment ${deploymentId}, whose process the instance has called.`
      : `Deployment ${deploymentId} has no process ${processId}.`;
  return new EngineError('SUTRA.DEPLOYMENT.NOT_FOUND', message, {
    attributes: { deploymentId, processId, retryable: true },
  });
}

function turnFailed(work: InstanceWork, cause: unknown): EngineError {
  if (isOfNewerRelease(cause) || isHold(cause)) return cause;
  const { id, processId } = work.origin;
  return new EngineError(
    'SUTRA.INTAKE.TURN_FAILED',
    `The engine failed on process ${processId}: ${cause instanceof Error ? cause.message : 'unknown'}. Nothing was changed.`,
    { attributes: { instanceId: id, processId, retryable: false }, cause },
  );
}
