/**
 * One transaction that carries many turns: lock what they settle, find duplicates, lock instances,
 * apply, write, commit.
 *
 * B1 Every turn given is answered exactly once, and only after the commit (or its failure) is known.
 * B2 A turn whose settlement does not hold, or that is refused, takes no part in the writes; it never
 *    fails its neighbours.
 * B3 A constant number of statements, whatever the number of turns.
 * B4 An unexpected error of the database re-runs the turns one by one; an unreachable database answers
 *    all of them as retryable, because a lost connection may or may not have committed.
 * B5 A batch that remembers its rows has them confirmed instead of read, and goes on without waiting: it is one round trip.
 *    Nothing is written or answered, not even a refusal, unless they hold. Otherwise it runs again, and reads.
 * B6 A batch that paused for so long that the database rolled it back runs again with a longer limit. If it exceeds that
 *    too, its turns run one by one, and a turn that exceeds it alone fails.
 * B7 A committed batch never runs again, whatever its listeners throw.
 * B8 Before a message with a dedup key is refused or buffered, its key is looked up again. Another replica may have committed the
 *    same message since the first look, and so have taken the wait or the unique alias that this one misses.
 */
import { asError } from '../../base/as-error.ts';
import { EngineError } from '../../base/engine-error.ts';
import { runWithPauses } from '../../base/steps.ts';
import { isOfNewerRelease } from '../../definitions/data/values/value-codec.ts';
import { bufferingOf } from '../deployments/buffering.ts';
import { isHold } from '../deployments/hold/holds.ts';
import type { Parking } from '../ports/transport.ts';
import { hasIdledTooLong, isRepeatable, isTenantRemoved } from '../store/driver/connection-errors.ts';
import type { Database, Transaction } from '../store/driver/database.ts';
import { valueRefusal } from '../store/driver/refused-value.ts';
import { isDamage } from '../store/encryption/open-rows.ts';
import { confirmCalls, confirmNewKeys, type KnownCall } from '../store/instances/confirm.ts';
import type { InboxKey } from '../store/instances/inbox.ts';
import { isWriteConflict } from '../store/instances/writes.ts';
import { TableRefusal } from '../store/tables/table-records.ts';
import { graceRejectedTasks } from '../store/tasks/settle.ts';
import type { PlanCompletion } from '../tasks/end-attempt.ts';
import type { RetryDefaults } from '../tasks/next-attempt.ts';
import type { Log, Meter } from '../telemetry/observe.ts';
import type { Tracer } from '../telemetry/tracer.ts';
import type { InstanceWork } from '../turns/instance-work.ts';
import { refusingNotesOf } from '../turns/request-note.ts';
import type { InstanceAfterTurn, TurnAnswer, TurnRequest } from '../turns/turn.ts';
import { applyTurns, type Applied } from './apply/apply.ts';
import type { ReadyTurn } from './apply/ready-turn.ts';
import { BatchSize, BatchTooLarge, turnTooLarge } from './batch-size.ts';
import { logWarnings } from './log-warnings.ts';
import { knownOf, readSetOf, type Known } from './read/read-set.ts';
import {
  BatchState,
  lockSettlements,
  onlyTasks,
  type BatchStateOptions,
  type LockedSettlements,
} from './read/read.ts';
import type { RowCache } from './read/row-cache.ts';
import { reportInstances } from './report-instances.ts';
import { traceInstance, type OpenSpan } from './tracing.ts';
import { afterTurn, Triage } from './triage.ts';
import type { DirectSinks } from './write/outgoing.ts';
import { WriteConflict } from './write/write-conflict.ts';
import { allAnswered, writeBatch, type WriteOptions, type Written } from './write/write.ts';

/** A batch runs again at most this often because another commit took one of its keys. Each run sees one more such key. */
const maxConflicts = 5;

/**
 * A batch of several turns is applied at most this often, each time with more rows. A turn that reads records one after another
 * needs a pass for each. The number is a guess.
 */
const maxPasses = 16;

/** Decoded JSON of many small objects takes this many times the memory of its text. */
const DECODED_BYTES_PER_BYTE = 8;

/** Names the turns that still lack rows after `maxPasses`. They then run alone, so that they do not delay the others. */
class CarriedAlone extends Error {
  override readonly name = 'CarriedAlone';
  readonly indexes: ReadonlySet<number>;

  constructor(indexes: ReadonlySet<number>) {
    super('turns of a batch need more and more');
    this.indexes = indexes;
  }
}

export interface BatchOptions
  extends
    BatchStateOptions,
    Pick<WriteOptions, 'outboxRowOf' | 'dropsEnded' | 'keepsHistory' | 'isPacked' | 'maxAuditBytes'> {
  readonly database: Database;
  readonly planCompletion: PlanCompletion;
  readonly sinks: () => DirectSinks;
  readonly remembered: RowCache;
  readonly graceMs: number;
  readonly retryDefaults: RetryDefaults;
  readonly committed: (written: Written, instances: readonly InstanceAfterTurn[]) => void;
  readonly tracer: Tracer | null;
  readonly meter: Meter;
  readonly log: Log;
}

/** One transaction's try at a batch. */
interface Attempt {
  readonly transaction: Transaction;
  readonly turns: readonly TurnRequest[];
  readonly known: Known;
  readonly state: BatchState;
  readonly options: BatchOptions;
  /** Collects the writes of transactional sinks, which must be told how the commit ended. */
  readonly parkings: Parking[];
}

/** Labels of `sutra_batches_total`. */
const READ = Object.freeze({ rows: 'read' });
const REMEMBERED = Object.freeze({ rows: 'remembered' });
const OUTDATED = Object.freeze({ rows: 'outdated' });

interface Outcome {
  readonly answers: TurnAnswer[];
  readonly written: Written;
  readonly instances: readonly InstanceAfterTurn[];
  readonly spans: readonly OpenSpan[];
  readonly warned: readonly InstanceWork[];
}

/** Runs the batch to its end, and returns the answers in the order of `turns`. It never rejects. */
export async function runBatch(
  turns: readonly TurnRequest[],
  options: BatchOptions,
): Promise<readonly TurnAnswer[]> {
  const { database, remembered, meter } = options;
  const known = knownOf(turns);
  let hasLongPauses = false;
  for (let conflicts = 0; ; conflicts += 1) {
    const startedAt = performance.now();
    const parkings: Parking[] = [];
    const calls = conflicts === 0 ? remembered.take(known) : null;
    try {
      const outcome = await database.transaction(
        (transaction) => {
          const attempt = {
            transaction,
            turns,
            known,
            state: new BatchState(transaction, options, new BatchSize(turns.length, turns[0])),
            options,
            parkings,
          };
          return calls === null ? carryRead(attempt) : carryConfirmed(attempt, calls);
        },
        { hasLongPauses },
      );
      announce(outcome, parkings, options, () => {
        meter.add('sutra_batches_total', 1, calls === null ? READ : REMEMBERED);
        meter.record('sutra_batch_turns', turns.length);
        meter.record('sutra_batch_seconds', (performance.now() - startedAt) / 1000);
      });
      return outcome.answers;
    } catch (error) {
      for (const parking of parkings) parking.settled(false);
      if (calls !== null && isWriteConflict(error)) {
        remembered.outdated();
        meter.add('sutra_batches_total', 1, OUTDATED);
      }
      if (isConflict(error) && conflicts < maxConflicts) continue;
      if (hasIdledTooLong(error) ? !hasLongPauses : isRepeatable(error) && conflicts < maxConflicts) {
        hasLongPauses ||= hasIdledTooLong(error);
        options.log.warn('batch-rerun', { turnCount: turns.length, error: errorText(error) });
        continue;
      }
      if (error instanceof CarriedAlone) return carryApart(turns, error.indexes, options);
      if (error instanceof BatchTooLarge) return carryInHalves(turns, options);
      return failed(error, turns, options);
    }
  }
}

/** Tells everybody who waits for the commit. It never throws, and one listener's failure does not keep the news from the others. */
function announce(
  { written, instances, spans, warned }: Outcome,
  parkings: readonly Parking[],
  options: BatchOptions,
  measure: () => void,
): void {
  const tell = (listener: () => void): void => {
    try {
      listener();
    } catch (error) {
      options.log.error('commit-listener-failed', { error: errorText(error) });
    }
  };
  const ids = instances.map(({ instanceId }) => instanceId);
  tell(() => options.remembered.committed(ids, written.waiting));
  for (const parking of parkings) tell(() => parking.settled(true));
  for (const [span, error] of spans) tell(() => span.end(error));
  for (const work of warned) tell(() => logWarnings(work, options.log));
  tell(measure);
  tell(() => options.committed(written, instances));
}

function isConflict(error: unknown): boolean {
  return error instanceof WriteConflict || isWriteConflict(error);
}

async function carryInHalves(
  turns: readonly TurnRequest[],
  options: BatchOptions,
): Promise<readonly TurnAnswer[]> {
  if (turns.length === 1) return [{ kind: 'refused', error: turnTooLarge() }];
  const half = Math.ceil(turns.length / 2);
  const first = await runBatch(turns.slice(0, half), options);
  return [...first, ...(await runBatch(turns.slice(half), options))];
}

async function carryApart(
  turns: readonly TurnRequest[],
  alone: ReadonlySet<number>,
  options: BatchOptions,
): Promise<readonly TurnAnswer[]> {
  const together = [...turns.keys()].filter((index) => !alone.has(index));
  const groups = [together, ...[...alone].map((index) => [index])].filter((group) => group.length > 0);
  const answers = new Map<number, TurnAnswer>();
  for (const group of groups) {
    const carried = await runBatch(
      group.flatMap((index) => turns[index] ?? []),
      options,
    );
    carried.forEach((answer, position) => answers.set(group[position] ?? -1, answer));
  }
  return [...turns.keys()].flatMap((index) => answers.get(index) ?? []);
}

async function failed(
  error: unknown,
  turns: readonly TurnRequest[],
  options: BatchOptions,
): Promise<readonly TurnAnswer[]> {
  const { tableRefusals = [] } = options;
  // The turn runs again. This time the element that uses the table fails, and the instance is kept with an incident.
  if (error instanceof TableRefusal && turns.length === 1 && tableRefusals.length < maxConflicts)
    return runBatch(turns, { ...options, tableRefusals: [...tableRefusals, error] });
  const isTooSlow = hasIdledTooLong(error);
  const isUnreachable =
    !isTooSlow && error instanceof EngineError && error.code === 'SUTRA.PERSISTENCE_UNAVAILABLE';
  if (!isUnreachable && turns.length > 1) {
    options.log.warn('batch-rerun', { turnCount: turns.length, error: errorText(error) });
    const answers: TurnAnswer[] = [];
    for (const turn of turns) answers.push(...(await runBatch([turn], options)));
    return answers;
  }
  if (isUnreachable || isOfNewerRelease(error) || isHold(error) || isTenantRemoved(error))
    return turns.map(() => ({ kind: 'refused', error }));
  // The database would refuse the same value again, so the sender must not be told to repeat it.
  const refusal = valueRefusal(error);
  if (refusal !== null) {
    options.log.warn('turn-refused', { error: refusal.message });
    return [{ kind: 'refused', error: refusal }];
  }
  options.log.error('turn-failed', {
    error: errorText(error),
    stack: error instanceof Error ? error.stack : undefined,
  });
  return turns.map(() => ({
    kind: 'refused',
    error: new EngineError('SUTRA.INTAKE.TURN_FAILED', failureMessage(error), {
      attributes: { retryable: true },
      cause: error,
    }),
  }));
}

function failureMessage(error: unknown): string {
  if (hasIdledTooLong(error))
    return 'The turn took longer than sutra.datasource.idle-in-transaction-timeout allows, and changed nothing.';
  // Damage keeps the retryable code, because the same request succeeds once an operator has restored the rows.
  if (isDamage(error))
    return 'The turn changed nothing, because stored data that it needs is damaged. The log names the rows to restore from a backup.';
  return 'The turn failed unexpectedly and changed nothing; the log has the cause.';
}

async function carryRead(attempt: Attempt): Promise<Outcome> {
  const { transaction, known, state } = attempt;
  // One round trip locks the rows that the turns settle, and then the instances that they are known to reach.
  const [locked] = await Promise.all([
    lockSettlements(transaction, known.settlements),
    state.readInbox(known.keys, known.resultIds),
    state.lockOfTasks(known.taskIds),
    state.lock(known.instanceIds),
  ]);
  return carry(attempt, locked);
}

function carryConfirmed(attempt: Attempt, calls: readonly KnownCall[]): Promise<Outcome> {
  const { transaction, known } = attempt;
  const ofCalls = calls.length === 0 ? null : confirmCalls(transaction, calls);
  const ofKeys = known.keys.length === 0 ? null : confirmNewKeys(transaction, known.keys);
  const outcome = carryRemembered(attempt, calls);
  if (ofCalls === null && ofKeys === null) return outcome;
  return allAnswered([ofCalls, ofKeys, outcome].filter((answer) => answer !== null)).then(async () =>
    ofCalls === null ? outcome : withReceiptTimes(await outcome, await ofCalls),
  );
}

/** A receipt has the transaction's time, which a batch that remembers its rows learns only with the confirmation. */
function withReceiptTimes(outcome: Outcome, acceptedAt: Date): Outcome {
  const answers = outcome.answers.map((answer) => {
    if (answer.kind !== 'applied' && answer.kind !== 'duplicate') return answer;
    const { task } = answer;
    return task?.receipt
      ? { ...answer, task: { ...task, receipt: { ...task.receipt, acceptedAt } } }
      : answer;
  });
  return { ...outcome, answers };
}

async function carryRemembered(attempt: Attempt, calls: readonly KnownCall[]): Promise<Outcome> {
  const { state, options } = attempt;
  if (options.remembered.isTimeExpected) await state.readTime();
  const instances = calls.map(({ instance }) => instance).filter((instance) => instance !== null);
  if (instances.length > 0) await state.takeInstances([...new Set(instances)]);
  return carry(attempt, onlyTasks(calls.map(({ task }) => task)));
}

async function carry(
  { transaction, turns, state, options, parkings }: Attempt,
  locked: LockedSettlements,
): Promise<Outcome> {
  const tasks = [...locked.tasks.values()];
  // A completion without a result brings the task's own body, which is decoded below.
  for (const { body, instanceId } of tasks)
    state.size.add(DECODED_BYTES_PER_BYTE * (body?.length ?? 0), instanceId);
  await state.lock(tasks.filter(({ terms }) => terms.isStep !== true).map((task) => task.instanceId));
  await state.loadModels(tasks.map((task) => task.deploymentId));
  if (locked.receipts.size > 0) await state.loadModels(revokedDeploymentIds(locked));
  const { planCompletion, retryDefaults } = options;
  // With remembered rows, only attempts and their receipts need the time, and they get it from the database.
  const nowMs = state.time.readMs ?? NaN;
  const triage = new Triage(
    turns,
    locked,
    { nowMs, planCompletion, retryDefaults, models: state.models },
    state.unreadable,
  );
  const ready = triage.ready();
  const applied = await applyUnderLocks(ready, state);
  if (state.time.wasAsked) options.remembered.timeAsked();
  const { answers, settled, rejectedTaskIds } = triage.settle(applied);
  if (rejectedTaskIds.length > 0) await graceRejectedTasks(transaction, rejectedTaskIds, options.graceMs);
  const changed = [...applied.works.values()].filter((work) => work.hasChanged);
  const spans: OpenSpan[] = [];
  for (const work of changed) traceInstance(work, options.tracer, spans);
  reportInstances(transaction, changed);
  const instances = changed.map(afterTurn);
  const warned = changed.filter((work) => work.warnings !== null);
  state.size.makeRoomForTexts();
  const writing = writeBatch(transaction, applied, settled, {
    time: state.time,
    models: state.models,
    live: options.liveDeployments(),
    outboxRowOf: options.outboxRowOf,
    sinks: options.sinks(),
    parkings,
    dropsEnded: options.dropsEnded,
    keepsHistory: options.keepsHistory,
    isPacked: options.isPacked,
    maxAuditBytes: options.maxAuditBytes,
    largeValues: options.largeValues,
    valueIds: state.valueIds,
    buffering: bufferingOf(options.liveDeployments()),
    maxBufferMs: options.bufferLimits.maxDurationMs,
  });
  // An `await` here would keep everything that was read and applied in memory until the commit ends.
  return writing.then((written) => ({ answers, written, instances, spans, warned }));
}

/** A late report is searched for secrets by the schema of the deployment that its task came from. */
function revokedDeploymentIds({ receipts }: LockedSettlements): string[] {
  return [...receipts.values()]
    .flat()
    .flatMap(({ tokenHash, deploymentId }) => (tokenHash === null ? [] : (deploymentId ?? [])));
}

/** Applies the turns, reads the rows that were missing, and repeats that until none is missing. */
async function applyUnderLocks(ready: readonly ReadyTurn[], state: BatchState): Promise<Applied> {
  const {
    instanceIds,
    aliasKeys,
    deploymentIds,
    migrationTargetIds,
    parts,
    echoedKeys,
    bufferPlans,
    sharedKeys,
    limits,
  } = readSetOf(ready);
  if (limits.length > 0) await state.readPlaces(limits);
  if (aliasKeys.length + bufferPlans.length + sharedKeys.length > 0) {
    const [holders] = await Promise.all([
      state.readAliases(aliasKeys),
      state.readBuffer(bufferPlans, sharedKeys),
    ]);
    instanceIds.push(...holders);
  }
  await state.lock(instanceIds);
  await state.loadModels(deploymentIds);
  if (migrationTargetIds.length > 0) await state.readMigrationTargets(migrationTargetIds);
  if (parts.length > 0) await state.readParts(parts);
  if (echoedKeys.length > 0) await state.readPartsOfKeys(echoedKeys);
  for (let pass = 1; ; pass += 1) {
    let applied = await runWithPauses(applyTurns(ready, state));
    if (state.time.isLacking) {
      await state.readTime();
      applied = await runWithPauses(applyTurns(ready, state));
    }
    if (applied.needs.count === 0 || !(await state.supply(applied.needs))) {
      const keys = keysNotTaken(ready, applied);
      if (keys.length === 0 || !(await state.rereadInbox(keys))) return applied;
    }
    if (pass === maxPasses && ready.length > 1) throw new CarriedAlone(applied.lacking);
  }
}

/** Lists the dedup keys of the messages that would be refused or put into the buffer (B8). */
function keysNotTaken(ready: readonly ReadyTurn[], { answers }: Applied): readonly InboxKey[] {
  const keys: InboxKey[] = [];
  for (const { index, dedup, buffer } of ready) {
    const answer = answers.get(index);
    if (answer?.kind !== 'refused' && (answer?.kind !== 'buffered' || answer.isDuplicate)) continue;
    keys.push(...(dedup === null ? (buffer?.inboxKeys ?? []) : [dedup]));
    keys.push(...refusingNotesOf({ dedup, buffer }));
  }
  return keys;
}

function errorText(error: unknown): string {
  return asError(error).message;
}
