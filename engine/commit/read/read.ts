/** Reads and locks a batch's rows. The number of statements does not grow with the batch, and each runs only if a turn needs it. */
import type { EngineError } from '../../../base/engine-error.ts';
import { parseExactJsonText } from '../../../definitions/data/values/exact-json.ts';
import { memorySize } from '../../../definitions/data/values/memory-size.ts';
import { parseWithValues } from '../../../definitions/data/values/value-codec.ts';
import type { Value } from '../../../definitions/data/values/value.ts';
import type { CostLimits } from '../../../definitions/feel.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import type { RetryCeilings } from '../../../definitions/package/over-ceilings.ts';
import { withoutSharedInputs } from '../../core/calls/shared-inputs.ts';
import { TIMER_ALIAS } from '../../core/data/aliases.ts';
import type { Acceptance } from '../../core/mailbox/mailbox.ts';
import { calledDeployments, calledIn } from '../../core/state/called-instance.ts';
import { decodePart } from '../../core/state/snapshot-codec.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import type { Sender } from '../../core/state/stimulus.ts';
import { bufferingOf, type Buffering } from '../../deployments/buffering.ts';
import { isHold, type Holds } from '../../deployments/hold/holds.ts';
import type { LiveDeployment } from '../../deployments/routing.ts';
import type { ServiceCatalog } from '../../deployments/service-catalog.ts';
import { findOverlapping, timerStartsOf } from '../../deployments/timers/timer-starts.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { lockBufferedMessages, type LockedMessage, type SharedKey } from '../../store/buffer/messages.ts';
import { lockWaiting, waitingExist } from '../../store/buffer/waiting.ts';
import { deadLettersExist, lockDeadLetters, type LetterKey } from '../../store/dead-letters.ts';
import type { Database } from '../../store/driver/database.ts';
import { findInstancesByAlias, findUniqueConflicts, type AliasKey } from '../../store/instances/aliases.ts';
import { readCalls } from '../../store/instances/calls.ts';
import {
  readRecords,
  recordText,
  type RecordRequest,
  type RecordState,
} from '../../store/instances/data-records.ts';
import { findInboxRows, type InboxKey } from '../../store/instances/inbox.ts';
import {
  instancesExist,
  lockInstances,
  lockInstancesOfTasks,
  type LockedInstance,
} from '../../store/instances/instances.ts';
import { lockRequests, type LockedRequest } from '../../store/instances/interrupted-calls.ts';
import { findMigrationTargets } from '../../store/instances/migrated-instances.ts';
import {
  findPartsOfKeys,
  readAllParts,
  readParts,
  type PartKey,
  type PartRow,
} from '../../store/instances/parts.ts';
import { readUndelivered } from '../../store/instances/withdrawals.ts';
import { itemText, lockOperationItems } from '../../store/operations/items.ts';
import { lockOutboxRows, outboxRowsExist } from '../../store/outbox/outbox.ts';
import { lockSent, sentExist } from '../../store/send-queue.ts';
import type { TableRefusal } from '../../store/tables/table-records.ts';
import type { TaskRecord } from '../../store/tasks/settle.ts';
import { lockSignalDeliveries, signalDeliveriesExist } from '../../store/triggers/signals.ts';
import { lockStartTimers, startTimersDue } from '../../store/triggers/start-timers.ts';
import { lockTimers, timersExist, type LockedTimer, type TimerKey } from '../../store/triggers/timers.ts';
import type { KnownTasks } from '../../tasks/known-tasks.ts';
import { hasParts, type PartChoice, type PartsRead, type StoredPart } from '../../turns/instance-parts.ts';
import type { BufferPlan, Settlement } from '../../turns/turn.ts';
import type { LockedState } from '../apply/apply.ts';
import { CallTargets } from '../apply/call-targets.ts';
import { aliasText, inboxText } from '../apply/key-texts.ts';
import type { MissingRows } from '../apply/missing-rows.ts';
import type { ReadRecord } from '../apply/record-view.ts';
import { TurnTime } from '../apply/turn-time.ts';
import type { BatchSize } from '../batch-size.ts';
import { BufferState, type BufferLimits } from './buffer-state.ts';
import type { ClockEstimate } from './clock-estimate.ts';
import { summariseHistories, type ReadHistory } from './histories.ts';
import { readOldestInTransit } from './in-transit.ts';
import type { LargeValues, StoredIds } from './large-values.ts';
import { lockRows } from './lock-rows.ts';
import type { EchoedKey } from './read-set.ts';
import { readTakenPlaces, type StartLimit } from './taken-places.ts';
import { lockTasks, NO_TASKS } from './task-settlements.ts';
import { signalText, startTimerText, type LockedTriggers } from './trigger-settlements.ts';

/** Bounds the snapshot text that one statement brings. Only messages that reach many instances need a second one. */
const INSTANCES_PER_LOCK = 1_024;

/** Loads a model over the batch's own connection. The pool may have no other, so waiting for one could deadlock. */
export type LoadModel = (deploymentId: string, runner: StatementRunner) => Promise<PackageModel | null>;

export interface LockedSettlements extends LockedTriggers, KnownTasks {
  /** The keys are made by `timerText`. */
  readonly timers: ReadonlyMap<string, LockedTimer>;
  readonly outboxIds: ReadonlyMap<string, unknown>;
  readonly deadLetterIds: ReadonlyMap<string, unknown>;
  readonly sentIds: ReadonlyMap<string, unknown>;
  readonly waitingIds: ReadonlyMap<string, unknown>;
  /** The keys are made by `itemText`. */
  readonly items: ReadonlyMap<string, unknown>;
  readonly buffered: ReadonlyMap<string, LockedMessage>;
  /** Tasks, timers (`timerText`), outbox rows, dead letters and triggers that exist but are locked by another commit. */
  readonly lockedElsewhere: ReadonlySet<string>;
}

export function timerText(key: TimerKey): string {
  return `${key.instanceId}/${String(key.waitId)}`;
}

const TIMERS = { lock: lockTimers, find: timersExist, rowKeyOf: timerText };
const OUTBOX = { lock: lockOutboxRows, find: outboxRowsExist, rowKeyOf: (id: string) => id };
const SENT = { lock: lockSent, find: sentExist, rowKeyOf: (id: string) => id };
const WAITING = { lock: lockWaiting, find: waitingExist, rowKeyOf: (id: string) => id };
const SIGNALS = { lock: lockSignalDeliveries, find: signalDeliveriesExist, rowKeyOf: signalText };
const START_TIMERS = { lock: lockStartTimers, find: startTimersDue, rowKeyOf: startTimerText };
/** An item that is locked elsewhere counts as gone. If it stays pending, a later step takes it. */
const ITEMS = { lock: lockOperationItems, find: () => Promise.resolve([]), rowKeyOf: itemText };
const LETTERS = {
  lock: lockDeadLetters,
  find: deadLettersExist,
  rowKeyOf: (key: LetterKey | string) => (typeof key === 'string' ? key : key.id),
};

/**
 * Locks the rows that the turns settle, and lists those that are locked elsewhere. It sends the first statement of each kind
 * before it returns, so they share a round trip with the caller's next statements.
 */
export async function lockSettlements(
  runner: StatementRunner,
  settlements: readonly Settlement[],
): Promise<LockedSettlements> {
  const lockedElsewhere = new Set<string>();
  const others = settlements.filter((settles) => settles.kind !== 'task');
  const timerKeys = others.filter((settles) => settles.kind === 'timer');
  const rowIds = unique(others.flatMap((settles) => (settles.kind === 'outbox' ? [settles.id] : [])));
  const signalIds = others.flatMap((settles) => (settles.kind === 'signal' ? [settles.id] : []));
  const startKeys = others.filter((settles) => settles.kind === 'startTimer');
  const letters = others.filter((settles) => settles.kind === 'deadLetter');
  const itemKeys = others.filter((settles) => settles.kind === 'item');
  const sent = unique(
    others.flatMap((settles) => (settles.kind === 'sent' ? [...settles.aheadIds, settles.id] : [])),
  );
  const waiting = unique(others.flatMap((settles) => (settles.kind === 'waiting' ? [settles.id] : [])));
  const [
    tasks,
    timers,
    outboxIds,
    signals,
    startTimers,
    deadLetterIds,
    sentIds,
    waitingIds,
    buffered,
    items,
  ] = await Promise.all([
    lockTasks(runner, settlements, lockedElsewhere),
    lockRows(runner, TIMERS, timerKeys, lockedElsewhere),
    lockRows(runner, OUTBOX, rowIds, lockedElsewhere),
    lockRows(runner, SIGNALS, signalIds, lockedElsewhere),
    lockRows(runner, START_TIMERS, startKeys, lockedElsewhere),
    lockRows(runner, LETTERS, letters, lockedElsewhere),
    lockRows(runner, SENT, sent, lockedElsewhere),
    lockRows(runner, WAITING, waiting, lockedElsewhere),
    lockBuffered(runner, others),
    lockRows(runner, ITEMS, itemKeys, lockedElsewhere),
  ]);
  return {
    timers,
    outboxIds,
    signals,
    startTimers,
    deadLetterIds,
    sentIds,
    waitingIds,
    buffered,
    items,
    lockedElsewhere,
    ...tasks,
  };
}

/** Builds the settlements of a batch that settles these tasks and nothing else. */
export function onlyTasks(tasks: readonly TaskRecord[]): LockedSettlements {
  if (tasks.length === 0) return NOTHING_LOCKED;
  const byId = new Map<string, TaskRecord>();
  for (const task of tasks) byId.set(task.id, task);
  return { ...NOTHING_LOCKED, tasks: byId };
}

const NOTHING_LOCKED: LockedSettlements = {
  timers: new Map(),
  outboxIds: new Map(),
  deadLetterIds: new Map(),
  sentIds: new Map(),
  waitingIds: new Map(),
  items: new Map(),
  buffered: new Map(),
  lockedElsewhere: new Set(),
  signals: new Map(),
  startTimers: new Map(),
  ...NO_TASKS,
};

/** A buffered message that is locked elsewhere counts as gone, because its check is handled again in both cases. */
async function lockBuffered(
  runner: StatementRunner,
  settlements: readonly Settlement[],
): Promise<LockedSettlements['buffered']> {
  const ids = settlements.flatMap((settles) => (settles.kind === 'buffered' ? [settles.id] : []));
  return ids.length === 0 ? NOTHING_LOCKED.buffered : lockBufferedMessages(runner, ids);
}

export interface BatchStateOptions {
  readonly database: Database;
  readonly clock: ClockEstimate | null;
  readonly loadModel: LoadModel;
  readonly holds: Holds;
  readonly liveDeployments: () => readonly LiveDeployment[];
  readonly largeValues: LargeValues;
  readonly costLimits: CostLimits;
  readonly keySecret?: (() => string) | undefined;
  readonly bufferLimits: BufferLimits;
  /** The ceiling for the retries that a model gives a task. */
  readonly maxRetries: number;
  readonly retryCeilings?: RetryCeilings | null;
  readonly services?: ServiceCatalog;
  readonly tableRefusals?: readonly TableRefusal[];
}

export class BatchState implements LockedState {
  readonly time: TurnTime;
  readonly instances = new Map<string, LockedInstance>();
  readonly snapshots = new Map<string, Snapshot>();
  /** This maps each instance to the large values that its snapshot refers to. */
  readonly valueIds = new Map<string, StoredIds>();
  readonly parts = new Map<string, PartsRead & { readonly parts: Map<number, StoredPart> }>();
  readonly partsOfKeys = new Map<string, PartChoice>();
  readonly records = new Map<string, ReadRecord>();
  readonly lockedElsewhere = new Set<string>();
  readonly aliasHolders = new Map<string, string[]>();
  readonly uniqueHolders = new Map<string, string | null>();
  readonly migrationTargets = new Set<string>();
  readonly recordedKeys = new Map<string, string>();
  readonly recordedDigests = new Map<string, string>();
  readonly models = new Map<string, PackageModel>();
  readonly unreadable = new Map<string, EngineError>();
  readonly holds: Holds;
  readonly size: BatchSize;
  readonly calls: CallTargets;
  readonly costLimits: CostLimits;
  readonly keySecret: (() => string) | undefined;
  readonly tableRefusals: readonly TableRefusal[];
  readonly buffering: Buffering;
  readonly inTransit = new Map<string, Acceptance | null>();
  buffer: BufferState | null = null;
  takenPlaces: Map<string, number> | null = null;
  requests: Map<string, ReadonlyMap<string, LockedRequest>> | null = null;
  histories: Map<string, ReadHistory> | null = null;
  calledDeployments: Map<string, string[]> | null = null;
  undelivered: Map<string, Sender[]> | null = null;
  readonly #bufferLimits: BufferLimits;
  readonly #runner: StatementRunner;
  readonly #loadModel: LoadModel;
  readonly #largeValues: LargeValues;
  readonly #seenInstances = new Set<string>();

  constructor(runner: StatementRunner, options: BatchStateOptions, size: BatchSize) {
    const { loadModel, liveDeployments, largeValues, costLimits } = options;
    this.#runner = runner;
    this.time = new TurnTime(options.clock);
    this.#bufferLimits = options.bufferLimits;
    this.size = size;
    this.holds = options.holds;
    this.#largeValues = largeValues;
    this.#loadModel = loadModel;
    this.tableRefusals = options.tableRefusals ?? [];
    this.costLimits = costLimits;
    this.keySecret = options.keySecret;
    const { maxRetries, retryCeilings, services } = options;
    const live = liveDeployments();
    this.buffering = bufferingOf(live);
    this.calls = new CallTargets(this.models, live, maxRetries, retryCeilings, services);
  }

  /** Reads the inbox rows of the keys and of the tasks' results, and also the transaction's time. */
  async readInbox(keys: readonly InboxKey[], taskIds: readonly string[]): Promise<void> {
    const { nowMs, rows } = await findInboxRows(this.#runner, keys, taskIds);
    this.time.takeReading(nowMs);
    for (const row of rows) {
      this.recordedKeys.set(inboxText(row), row.instanceId);
      if (row.contentDigest) this.recordedDigests.set(inboxText(row), row.contentDigest);
    }
  }

  /** Returns whether another commit has recorded one of the keys since they were last read. */
  async rereadInbox(keys: readonly InboxKey[]): Promise<boolean> {
    const knownCount = this.recordedKeys.size;
    await this.readInbox(keys, []);
    return this.recordedKeys.size > knownCount;
  }

  readTime(): Promise<void> {
    return this.readInbox([], []);
  }

  async readBuffer(plans: readonly BufferPlan[], sharedKeys: readonly SharedKey[]): Promise<void> {
    if (plans.length + sharedKeys.length === 0) return;
    this.buffer = new BufferState(this.#runner, this.#bufferLimits);
    await this.buffer.read(plans, sharedKeys);
  }

  async readPlaces(limits: readonly StartLimit[]): Promise<void> {
    this.takenPlaces = await readTakenPlaces(this.#runner, limits);
  }

  /** Returns the ids of the instances that hold one of the alias values. */
  async readAliases(keys: readonly AliasKey[]): Promise<readonly string[]> {
    if (keys.length === 0) return [];
    // Each key is read once, although many messages of a batch may have it.
    const wanted = new Map(keys.map((key) => [aliasText(key), key]));
    const rows = await findInstancesByAlias(this.#runner, [...wanted.values()]);
    for (const row of rows) {
      const text = aliasText(row);
      this.aliasHolders.set(text, [...(this.aliasHolders.get(text) ?? []), row.instanceId]);
    }
    return rows.map((row) => row.instanceId);
  }

  /** Locks the instances. Returns false if the batch had already tried all of them. */
  async lock(instanceIds: Iterable<string>): Promise<boolean> {
    const ids: string[] = [];
    for (const id of instanceIds) {
      if (!this.#seenInstances.has(id)) ids.push(id);
      this.#seenInstances.add(id);
    }
    if (ids.length === 0) return false;
    for (let at = 0; at < ids.length; at += INSTANCES_PER_LOCK)
      await this.takeInstances(await lockInstances(this.#runner, ids.slice(at, at + INSTANCES_PER_LOCK)));
    const missing = ids.filter((id) => !this.instances.has(id));
    if (missing.length > 0) {
      for (const id of await instancesExist(this.#runner, missing)) this.lockedElsewhere.add(id);
    }
    return true;
  }

  /** Locks the instances of the tasks. An instance that is locked elsewhere is not noted here, because `lock` finds that out. */
  async lockOfTasks(taskIds: readonly string[]): Promise<void> {
    if (taskIds.length === 0) return;
    await this.takeInstances(await lockInstancesOfTasks(this.#runner, taskIds));
  }

  /** Adds instances that this transaction has locked, or will lock before it runs any other statement. */
  async takeInstances(locked: readonly LockedInstance[]): Promise<void> {
    for (const instance of locked) {
      this.instances.set(instance.id, instance);
      this.#seenInstances.add(instance.id);
    }
    const deploymentIds = locked.map((instance) => instance.deploymentId);
    for (const [id, read] of await this.#largeValues.read(this.#runner, locked, this.size)) {
      this.snapshots.set(id, read.snapshot);
      this.valueIds.set(id, read.ids);
      for (const called of calledIn(read.snapshot)) deploymentIds.push(called);
    }
    await this.loadModels(deploymentIds);
  }

  /** Reads parts of locked instances, except those that the batch already has. */
  async readParts(keys: readonly PartKey[]): Promise<void> {
    const wanted = new Map<string, PartKey>();
    for (const { instanceId, partId } of keys) {
      const known = this.parts.get(instanceId);
      if (known?.areAll === true || known?.parts.has(partId) === true) continue;
      if (this.instances.has(instanceId))
        wanted.set(`${instanceId}/${String(partId)}`, { instanceId, partId });
    }
    for (let missing = [...wanted.values()]; missing.length > 0;) {
      const rows = await readParts(this.#runner, missing);
      await this.#takeParts(
        rows.filter((row): row is PartRow => row.data !== null),
        this.size,
      );
      missing = rows.filter(({ data }) => data === null);
    }
  }

  /** Reads the part that waits under each stable key. Any other key, such as that of a send, may concern all parts of its instance. */
  async readPartsOfKeys(echoed: readonly EchoedKey[]): Promise<void> {
    const wanted = echoed.filter(({ instanceId }) => {
      const snapshot = this.snapshots.get(instanceId);
      return snapshot !== undefined && hasParts(snapshot);
    });
    if (wanted.length === 0) return;
    const found = await findPartsOfKeys(
      this.#runner,
      wanted.map(({ instanceId }) => instanceId),
      wanted.map(({ key }) => key),
    );
    for (const { partId, stableKeys } of found)
      for (const key of stableKeys) this.partsOfKeys.set(key, partId);
    const others = wanted.filter(({ key }) => !this.partsOfKeys.has(key));
    for (const { key } of others) this.partsOfKeys.set(key, 'all');
    await this.#readAllParts(new Set(others.map(({ instanceId }) => instanceId)));
    await this.readParts(found);
  }

  async #readAllParts(instanceIds: Iterable<string>): Promise<boolean> {
    const ids = [...instanceIds].filter((id) => this.parts.get(id)?.areAll !== true);
    if (ids.length === 0) return false;
    for (const id of ids) this.size.add(this.snapshots.get(id)?.partsBytes ?? 0, id);
    const rows = await readAllParts(this.#runner, ids);
    for (const id of ids) this.parts.set(id, { parts: new Map(), areAll: true });
    await this.#takeParts(rows, null);
    return true;
  }

  /** @param size null if the parts have already been counted */
  async #takeParts(rows: readonly PartRow[], size: BatchSize | null): Promise<void> {
    const called = new Set<string>();
    for (const { instanceId, partId, data } of rows) {
      const snapshot = this.snapshots.get(instanceId) ?? null;
      const part = decodePart(data, snapshot);
      if (size?.takesUnmeasured(data) === false)
        size.add(data.length + memorySize(withoutSharedInputs(part, snapshot)), instanceId);
      for (const deploymentId of calledDeployments(part.scopes)) called.add(deploymentId);
      const known = this.parts.get(instanceId) ?? { parts: new Map<number, StoredPart>(), areAll: false };
      known.parts.set(partId, { text: data, part });
      this.parts.set(instanceId, known);
    }
    await this.loadModels([...called]);
  }

  async #lockRequests(owners: ReadonlySet<string>): Promise<boolean> {
    if (owners.size === 0) return false;
    const rows = await lockRequests(this.#runner, [...owners]);
    // A key begins with the id of its instance, so the instances can share one map.
    const byKey = new Map(rows.map((row) => [row.idempotencyKey, row]));
    for (const owner of owners) (this.requests ??= new Map()).set(owner, byKey);
    return true;
  }

  async #readHistories(instanceIds: readonly string[]): Promise<boolean> {
    if (instanceIds.length === 0) return false;
    const histories = (this.histories ??= new Map<string, ReadHistory>());
    await summariseHistories(this.#runner, instanceIds, histories);
    return true;
  }

  async #readCalls(instanceIds: ReadonlySet<string>): Promise<boolean> {
    if (instanceIds.size === 0) return false;
    const called = (this.calledDeployments ??= new Map<string, string[]>());
    for (const id of instanceIds) called.set(id, []);
    const rows = await readCalls(this.#runner, [...instanceIds]);
    for (const { instanceId, deploymentId } of rows) called.get(instanceId)?.push(deploymentId);
    await this.loadModels(rows.map(({ deploymentId }) => deploymentId));
    return true;
  }

  async #readUndelivered(instanceIds: ReadonlySet<string>): Promise<boolean> {
    if (instanceIds.size === 0) return false;
    const undelivered = (this.undelivered ??= new Map<string, Sender[]>());
    for (const id of instanceIds) undelivered.set(id, []);
    for (const row of await readUndelivered(this.#runner, [...instanceIds]))
      undelivered.get(row.instanceId)?.push(row);
    return true;
  }

  async #readRecords(requests: Iterable<RecordRequest>): Promise<boolean> {
    let wanted = [...requests];
    if (wanted.length === 0) return false;
    while (wanted.length > 0) {
      const found = await readRecords(this.#runner, wanted);
      for (const record of found) this.records.set(recordText(record), this.#counted(record));
      if (found.length === wanted.length) break;
      const read = new Set(found.map(recordText));
      wanted = wanted.filter((request) => !read.has(recordText(request)));
    }
    return true;
  }

  #counted(record: RecordState): ReadRecord {
    const { access, value, table, revision, secrets } = record;
    if (value === null || (table === undefined && this.size.takesUnmeasured(value))) return record;
    const plain = table && parseExactJsonText(value);
    if (plain?.ok === false) return { access, value: null, revision, isUnreadable: true };
    const decoded = (plain === undefined ? parseWithValues(value) : plain.value) as Value;
    this.size.add(memorySize(decoded), null);
    return { access, value: null, revision, decoded, secrets };
  }

  /** Reads the missing rows. Returns false if none was missing. */
  async supply(needs: MissingRows): Promise<boolean> {
    const hasLocked = await this.lock(needs.instanceIds);
    const hasLooked = await this.readUnique(needs.uniqueKeys);
    const hasReadParts = await this.#readAllParts(needs.partsOf);
    const hasRecords = await this.#readRecords(needs.records.values());
    const hasRequests = await this.#lockRequests(needs.requestsOf);
    const hasHistories = await this.#readHistories([...needs.historiesOf.keys()]);
    const hasCalls = await this.#readCalls(needs.callsOf);
    const hasUndelivered = await this.#readUndelivered(needs.undeliveredOf);
    const hasTransit = await readOldestInTransit(this.#runner, needs, this.inTransit);
    if (needs.mailPlans.size > 0) {
      this.buffer ??= new BufferState(this.#runner, this.#bufferLimits);
      await this.buffer.readForMail([...needs.mailPlans]);
    } else if (needs.lacksBufferRoom) await this.buffer?.readRoom();
    return (
      hasTransit ||
      needs.mailPlans.size > 0 ||
      hasLocked ||
      hasLooked ||
      hasReadParts ||
      hasRecords ||
      hasRequests ||
      hasHistories ||
      hasCalls ||
      hasUndelivered ||
      needs.lacksBufferRoom
    );
  }

  async loadModels(deploymentIds: readonly string[]): Promise<void> {
    for (const id of unique(deploymentIds.filter((wanted) => !this.models.has(wanted)))) {
      try {
        const model = this.unreadable.has(id) ? null : await this.#loadModel(id, this.#runner);
        if (model !== null) this.models.set(id, model);
      } catch (error) {
        if (!isHold(error)) throw error;
        this.unreadable.set(id, error);
      }
    }
  }

  /** Looks up the deployments that instances are to be migrated to, and loads their models. */
  async readMigrationTargets(deploymentIds: readonly string[]): Promise<void> {
    for (const id of await findMigrationTargets(this.#runner, unique(deploymentIds))) {
      this.migrationTargets.add(id);
    }
    await this.loadModels([...this.migrationTargets]);
  }

  /** Looks up the holders of unique alias values. Returns false if all were already known. */
  async readUnique(keys: ReadonlyMap<string, AliasKey>): Promise<boolean> {
    const unknown = [...keys].filter(([text]) => !this.uniqueHolders.has(text));
    if (unknown.length === 0) return false;
    for (const [text] of unknown) this.uniqueHolders.set(text, null);
    const holders = await findUniqueConflicts(
      this.#runner,
      unknown.map(([, key]) => key),
    );
    for (const holder of holders) this.uniqueHolders.set(aliasText(holder), holder.instanceId);
    if (unknown.some(([, { name }]) => name === TIMER_ALIAS)) await this.#readOverlapping();
    return true;
  }

  /** Lets an instance from before `overlap: skip` was deployed count as the holder of its timer's alias. */
  async #readOverlapping(): Promise<void> {
    const starts = [...this.models.values()].flatMap(timerStartsOf);
    for (const { tenant, module, processId, instanceId } of await findOverlapping(this.#runner, starts))
      this.uniqueHolders.set(aliasText({ tenant, module, name: TIMER_ALIAS, value: processId }), instanceId);
  }
}

function unique(ids: readonly string[]): string[] {
  return [...new Set(ids)];
}
