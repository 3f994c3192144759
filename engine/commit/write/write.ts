/**
 * Writes a batch, with one statement for each table that has changes. The tables are always written in the same order, so
 * commits that compete for a key wait for each other and never deadlock.
 */
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import type { Buffering } from '../../deployments/buffering.ts';
import type { LiveDeployment } from '../../deployments/routing.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Parking } from '../../ports/transport.ts';
import { deleteWaiting } from '../../store/buffer/waiting.ts';
import type { DeadLetterKind } from '../../store/dead-letters.ts';
import type { Transaction } from '../../store/driver/database.ts';
import { noteDroppedInstances } from '../../store/export/deleted-ends.ts';
import { deleteAliases, insertAliases } from '../../store/instances/aliases.ts';
import {
  recordReplies,
  type InboxKey,
  type InboxRow,
  type StoredReply,
} from '../../store/instances/inbox.ts';
import { deleteInstances } from '../../store/instances/instances.ts';
import { insertHistoryEnds } from '../../store/instances/journal.ts';
import { keptReplies } from '../../store/instances/kept-replies.ts';
import { endNote, replyNotes, type Note } from '../../store/instances/outcomes.ts';
import { historyDictionary, snapshotDictionary } from '../../store/instances/packed-text.ts';
import { insertStartRequests } from '../../store/instances/start-requests.ts';
import {
  deletePages,
  deleteValues,
  insertValues,
  type ValueKey,
  type ValueRow,
} from '../../store/instances/values.ts';
import { withdrawDeliveries, withdrawInstances } from '../../store/instances/withdrawals.ts';
import {
  hasRows,
  writeTurns,
  type HistoryRow,
  type InstanceWrite,
  type TurnWrites,
} from '../../store/instances/writes.ts';
import { settleOperationItems, type SettledItem } from '../../store/operations/items.ts';
import { deleteOutboxRows, insertOutboxRows, type OutboxRow } from '../../store/outbox/outbox.ts';
import { deleteSent } from '../../store/send-queue.ts';
import { shortReceipts, type Receipt } from '../../store/tasks/receipts.ts';
import { deleteTimers, insertTimers, type TimerKey, type TimerRow } from '../../store/triggers/timers.ts';
import { firesWait, type AttemptEnd } from '../../tasks/end-attempt.ts';
import type { InstanceOrigin, InstanceWork } from '../../turns/instance-work.ts';
import type { Applied } from '../apply/apply.ts';
import { inboxText } from '../apply/key-texts.ts';
import type { TurnTime } from '../apply/turn-time.ts';
import { writeLetters } from '../read/dead-letter-settlements.ts';
import { InsertedValues, type LargeValues, type StoredIds } from '../read/large-values.ts';
import { timerText } from '../read/read.ts';
import type { CachedInstance } from '../read/row-cache.ts';
import type { SettledTriggers } from '../read/trigger-settlements.ts';
import { writeBuffer } from './buffer-writes.ts';
import { writeBlocks, writeFailures, writeTerminations } from './failure-writes.ts';
import { writeInterruptions, writeOverdueCalls } from './interruption-writes.ts';
import { journalText } from './journal-text.ts';
import { hasLiveRetention } from './kept-processes.ts';
import { writeMigrations } from './migration-writes.ts';
import type { OutboxRowOf } from './outbox-row.ts';
import { park, sentRows, type DirectSinks } from './outgoing.ts';
import { writePauses } from './pause-writes.ts';
import { activeElementsOf, businessKeyOf, NO_BUSINESS_KEY } from './search-columns.ts';
import {
  writeCalledInstances,
  writeCalls,
  writeDataRecords,
  writeLostSecrets,
  writeParts,
} from './side-table-writes.ts';
import { StoredValues } from './stored-values.ts';
import { writeKeyPrints, writeReruns, writeSubjects } from './subject-writes.ts';
import { writeEnds, writeRuns } from './task-writes.ts';
import { writeTerms } from './term-writes.ts';
import { writeTriggers } from './trigger-writes.ts';
import { userTaskChanges, writeUserTasks } from './user-task-writes.ts';
import { expectCount } from './write-conflict.ts';

export interface SettledRows {
  readonly taskIds: readonly string[];
  readonly receipts: readonly Receipt[];
  readonly ends: readonly AttemptEnd[];
  readonly timers: readonly TimerKey[];
  readonly outboxIds: readonly string[];
  readonly deadLetterIds: readonly string[];
  /** Ids of messages in the send queue, and of those that have waited for room. */
  readonly stored: Readonly<Record<'sent' | 'waiting', readonly string[]>>;
  readonly items: readonly SettledItem[];
  readonly triggers: SettledTriggers;
  readonly inbox: readonly InboxRow[];
}

export interface WriteOptions {
  readonly time: TurnTime;
  readonly models: ReadonlyMap<string, PackageModel>;
  readonly live: readonly LiveDeployment[];
  readonly outboxRowOf: OutboxRowOf;
  readonly sinks: DirectSinks;
  /** Collects the writes of transactional sinks. The caller must tell them how the transaction ended. */
  readonly parkings: Parking[];
  /** Ended instances are not kept, unless their process has a retention: `sutra.instance.retention` is zero. */
  readonly dropsEnded: boolean;
  /** The history of a deleted instance is kept: `sutra.history.retention` is not zero. */
  readonly keepsHistory: boolean;
  /** Snapshots and history rows are packed: `sutra.instance.packed` is set. */
  readonly isPacked: boolean;
  /** The largest payload in the history. */
  readonly maxAuditBytes: number;
  readonly largeValues: LargeValues;
  /** This maps each instance to the large values that its snapshot referred to when it was read. */
  readonly valueIds: ReadonlyMap<string, StoredIds>;
  readonly buffering: Buffering;
  /** A message that leaves a mailbox for the buffer waits there for this long. */
  readonly maxBufferMs: number;
}

/** This summary of a commit tells the loops and the dispatcher which work has appeared. */
export interface Written {
  readonly transports: ReadonlySet<string>;
  readonly earliestTimerMs: number | null;
  /** The commit has made signal deliveries due. */
  readonly hasSignals: boolean;
  /** Buffered messages may have become deliverable. */
  readonly hasBufferChecks: boolean;
  /** Counts, by channel, the tasks that have become fetchable, as after a migration or a repair. */
  readonly fetchable: ReadonlyMap<string, number>;
  /** The instances whose tasks were withdrawn, which may have ended locks. */
  readonly withdrawnFrom: readonly InstanceOrigin[];
  /** The dead letters of starts that were refused permanently. */
  readonly letters: readonly DeadLetterKind[];
  /** Instances that wait for a call, as they were written. */
  readonly waiting: readonly CachedInstance[];
}

/**
 * Sends all statements and then COMMIT without waiting for answers, so they take one round trip. The database runs them in that
 * order. COMMIT waits for the answers only if one of them decides how to go on.
 *
 * The code that awaits the answers holds no instance, because the garbage collector would copy it during the commit.
 */
export function writeBatch(
  transaction: Transaction,
  applied: Applied,
  settled: SettledRows,
  options: WriteOptions,
): Promise<Written> {
  const changed = [...applied.works.values()].filter((work) => work.hasChanged);
  const userTasks = userTaskChanges(changed, options.models);
  const instances = instanceRowsOf(changed, options);
  const sent = sentRows(changed, options, instances.values);
  const timers = timersOf(changed, settled);
  const { waiting } = instances;
  const main = writeMain(transaction, changed, instances, settled, options);
  const parts = writeParts(transaction, changed);
  const calls = writeCalls(transaction, changed, options.models);
  const aliases = writeAliases(transaction, changed, options.models);
  const records = writeDataRecords(transaction, applied.recordWrites);
  const others = [
    ...park(transaction, changed, sent.direct, options.parkings),
    ...writeDeliveries(transaction, sent.outbox, settled),
    ...writeEnds(transaction, settled.ends),
  ];
  const pauses = writePauses(transaction, changed);
  others.push(...pauses.writes, ...writeRareChanges(transaction, changed));
  if (userTasks !== null) others.push(...writeUserTasks(transaction, userTasks));
  const withdrawals = writeWithdrawals(transaction, changed);
  const withdrawnFrom = withdrawals.length === 0 ? [] : changed.filter(withdraws).map((work) => work.origin);
  others.push(...writeDrops(transaction, changed, options));
  const timerWrites = writeTimers(transaction, timers);
  const { writes: held, released } = writeFailures(transaction, changed);
  const migrations = writeMigrations(transaction, changed, options.models);
  const triggers = writeTriggers(transaction, changed, settled.triggers);
  const { deadLetterIds, triggers: settledTriggers } = settled;
  const letters = writeLetters(transaction, deadLetterIds, settledTriggers.letters);
  const buffer = writeBuffer(transaction, changed, applied.buffer, options);
  const ofRuns = writeRuns(transaction, settled.ends);
  if (settled.items.length > 0) others.push(settleOperationItems(transaction, settled.items));
  const awaited = parts.concat(records, withdrawals, triggers.writes, letters);
  if (awaited.length === 0 && !changed.some(takesUniqueAlias)) transaction.commitBehind();
  const transports = new Set(sent.outbox.map((row) => row.transport));
  // Timers that a repair lets go, and the wait of a call whose attempt has ended, may be due at once.
  const isDueNow = released !== null || settled.ends.some(firesWait);
  const earliestTimerMs = isDueNow ? 0 : earliestOf(timers.inserts);
  return allAnswered(
    main.concat(calls, aliases, others, timerWrites, held, migrations.writes, buffer, awaited, ofRuns ?? []),
  ).then(async () => ({
    transports:
      pauses.transports === null ? transports : new Set([...transports, ...(await pauses.transports)]),
    earliestTimerMs,
    hasSignals: await triggers.hasSignals,
    hasBufferChecks: buffer.length > 0,
    fetchable:
      released === null && ofRuns === null
        ? await migrations.fetchable
        : sumOf([await migrations.fetchable, await released, await ofRuns]),
    withdrawnFrom,
    letters: settledTriggers.letters.map(({ kind }) => kind),
    waiting,
  }));
}

function writeRareChanges(transaction: Transaction, works: readonly InstanceWork[]): Promise<unknown>[] {
  return [
    ...writeOverdueCalls(transaction, works),
    ...writeInterruptions(transaction, works),
    ...writeBlocks(transaction, works),
    ...writeTerminations(transaction, works),
    ...writeLostSecrets(transaction, works),
  ];
}

function earliestOf(timers: readonly TimerRow[]): number | null {
  return timers.length === 0 ? null : Math.min(...timers.map((timer) => timer.dueAtMs));
}

function sumOf(counts: readonly (ReadonlyMap<string, number> | null)[]): ReadonlyMap<string, number> {
  const sums = new Map<string, number>();
  for (const each of counts)
    for (const [channel, count] of each ?? []) sums.set(channel, (sums.get(channel) ?? 0) + count);
  return sums;
}

/**
 * Waits for every answer before it throws, because the transaction must not end while statements are under way. Of several
 * failures, it throws the first that is not a consequence of another.
 */
export async function allAnswered(writes: readonly Promise<unknown>[]): Promise<void> {
  try {
    await Promise.all(writes);
  } catch {
    const failures = (await Promise.allSettled(writes))
      .filter((answer) => answer.status === 'rejected')
      .map(({ reason }): unknown => reason);
    throw failures.find((failure) => !isAborted(failure)) ?? failures[0];
  }
}

/** SQLSTATE 25P02: refused because a statement before it had failed. */
function isAborted(failure: unknown): boolean {
  return failure instanceof Error && 'code' in failure && failure.code === '25P02';
}

/**
 * Writes instances, inbox rows, receipts and history, and deletes finished tasks, in one statement. The entries of `waiting` are
 * complete once the database has answered.
 */
function writeMain(
  runner: StatementRunner,
  works: readonly InstanceWork[],
  { inserts, updates, newValues, oldValues, oldPages, waiting }: InstanceRows,
  settled: SettledRows,
  options: WriteOptions,
): Promise<unknown>[] {
  const { dropsEnded, keepsHistory } = options;
  const gone = dropsEnded ? works.filter((work) => isDropped(work, options)) : [];
  const kept = gone.length === 0 ? works : works.filter((work) => !isDropped(work, options));
  const replies = repliesByKey(works);
  const rows: TurnWrites = {
    inserts,
    updates,
    inbox: settled.inbox
      .map((row) => inboxWriteOf(row, takeReply(replies, row)))
      .concat(notesOf(works, gone)),
    taskIds: settled.taskIds,
    receipts: shortReceipts(settled.receipts, settled.ends),
    history: historyOf(works, options),
  };
  const writes = options.time.confirm(runner);
  const dropped = gone.map((work) => work.origin);
  if (dropped.length > 0) writes.push(noteDroppedInstances(runner, dropped));
  if (hasRows(rows)) writes.push(noteWriter(writeTurns(runner, rows), waiting));
  if (newValues.length > 0) writes.push(insertValues(runner, newValues));
  if (oldValues.length > 0) writes.push(deleteValues(runner, oldValues));
  if (oldPages.length > 0) writes.push(deletePages(runner, oldPages));
  writes.push(...writeTerms(runner, kept, options.models), ...writeCalledInstances(runner, kept));
  const requests = kept.map((work) => work.startRequest).filter((request) => request !== null);
  if (requests.length > 0) writes.push(insertStartRequests(runner, requests));
  writes.push(...writeReruns(runner, works, gone));
  writes.push(...writeSubjects(runner, works, gone, options.models));
  writes.push(...writeKeyPrints(runner, works, gone, options.models));
  if (replies.size > 0) writes.push(recordReplies(runner, [...replies.values()]));
  if (gone.length > 0 && keepsHistory) {
    const goneIds = gone.map((work) => work.origin.id);
    writes.push(insertHistoryEnds(runner, goneIds));
  }
  return writes;
}

/** Send this after the withdrawals, which wait for handlers that are publishing. The deletion then sees their values. */
function writeDrops(
  runner: StatementRunner,
  works: readonly InstanceWork[],
  options: WriteOptions,
): Promise<unknown>[] {
  if (!options.dropsEnded) return [];
  const ids = works.filter((work) => !work.isNew && isDropped(work, options)).map((work) => work.origin.id);
  return ids.length === 0 ? [] : [deleteInstances(runner, ids, options.keepsHistory)];
}

/** Tells whether the commit deletes the instance, provided that `dropsEnded` is set. */
function isDropped({ hasEnded, origin }: InstanceWork, { models, live }: WriteOptions): boolean {
  if (!hasEnded || models.get(origin.deploymentId)?.retention?.has(origin.processId) === true) return false;
  return !hasLiveRetention(live, origin);
}

/** `writtenBy` is filled in later, because the transaction's id comes with the database's answer. */
type WaitingInstance = CachedInstance & { writtenBy: string };

async function noteWriter(written: Promise<string>, waiting: readonly WaitingInstance[]): Promise<void> {
  const writtenBy = await written;
  for (const instance of waiting) instance.writtenBy = writtenBy;
}

interface InstanceRows {
  readonly inserts: InstanceWrite[];
  readonly updates: InstanceWrite[];
  readonly newValues: ValueRow[];
  readonly oldValues: ValueKey[];
  readonly oldPages: ValueKey[];
  readonly waiting: WaitingInstance[];
  /** This maps each instance to the values that its new tasks may refer to. It is null if no instance has any. */
  values: Map<string, StoredValues> | null;
}

function instanceRowsOf(works: readonly InstanceWork[], options: WriteOptions): InstanceRows {
  const { largeValues, valueIds, models, dropsEnded, isPacked } = options;
  const rows: InstanceRows = {
    inserts: [],
    updates: [],
    newValues: [],
    oldValues: [],
    oldPages: [],
    waiting: [],
    values: null,
  };
  const inserted = new InsertedValues();
  for (const work of works) {
    if (dropsEnded && isDropped(work, options)) continue;
    const { id, deploymentId, tenant, module, createdAtMs, sortId } = work.origin;
    const written = largeValues.write(snapshotOf(work), work.isNew ? undefined : valueIds.get(id), inserted);
    const stored = isPacked ? snapshotDictionary.pack(written.text, id) : written.text;
    (work.isNew ? rows.inserts : rows.updates).push(instanceWriteOf(work, stored, models));
    for (const row of written.inserts) rows.newValues.push(row);
    for (const key of written.deletes) rows.oldValues.push(key);
    for (const key of written.pageDeletes) rows.oldPages.push(key);
    if (written.values !== null) (rows.values ??= new Map()).set(id, new StoredValues(written.values));
    const callKeys = callKeysOf(snapshotOf(work));
    if (callKeys.length === 0) continue;
    const { turn } = work;
    rows.waiting.push({
      id,
      deploymentId,
      tenant,
      module,
      snapshot: written.text,
      turn,
      createdAtMs,
      sortId,
      writtenBy: '',
      callKeys,
    });
  }
  return rows;
}

function inboxWriteOf(row: InboxRow, reply: StoredReply | null): TurnWrites['inbox'][number] {
  const { tenant, module, channel, dedupKey, instanceId, contentDigest } = row;
  return { tenant, module, channel, dedupKey, instanceId, reply, contentDigest };
}

/** The sender of a new instance gets this commit's own answer, so only its duplicates need a note, and only of the end. */
function notesOf(works: readonly InstanceWork[], gone: readonly InstanceWork[]): Note[] {
  const notes: Note[] = [];
  for (const { origin, turn, replies, isNew, snapshot } of works)
    if (replies !== null && (!isNew || snapshot?.tracksRequests === true))
      notes.push(...replyNotes(origin.id, turn, replies), ...keptReplies(origin, turn, replies));
  for (const work of gone) {
    const { status, replyTo } = snapshotOf(work);
    if (!work.isNew || replyTo?.dedupKey !== null) notes.push(endNote(work.origin.id, status));
  }
  return notes;
}

function callKeysOf({ waits }: Snapshot): readonly string[] {
  return waits.filter((wait) => wait.kind === 'call').map((wait) => wait.idempotencyKey);
}

function historyOf(works: readonly InstanceWork[], options: WriteOptions): HistoryRow[] {
  const { dropsEnded, keepsHistory, isPacked, maxAuditBytes } = options;
  const rows: HistoryRow[] = [];
  for (const work of works) {
    if (dropsEnded && !keepsHistory && isDropped(work, options)) continue;
    const instanceId = work.origin.id;
    for (const { turn, entries } of work.journal) {
      const text = journalText(entries, maxAuditBytes);
      rows.push({ instanceId, turn, entries: isPacked ? historyDictionary.pack(text, instanceId) : text });
    }
  }
  return rows;
}

function snapshotOf({ snapshot, origin }: InstanceWork): Snapshot {
  if (snapshot === null) throw new Error(`instance ${origin.id} has changed but has no snapshot`);
  return snapshot;
}

function instanceWriteOf(work: InstanceWork, text: string, models: WriteOptions['models']): InstanceWrite {
  const { status, failure: recorded, ends } = snapshotOf(work);
  const failure = status === 'failed' ? recorded : null;
  const { id, sortId, deploymentId, tenant, module, processId } = work.origin;
  return {
    id,
    sortId,
    deploymentId,
    tenant,
    module,
    processId,
    status,
    snapshot: text,
    turn: work.turn,
    readTurn: work.readTurn,
    failureCode: failure?.code ?? null,
    failureMessage: failure?.message ?? null,
    failureElement: failure?.elementId ?? null,
    ...(work.isNew
      ? businessKeyOf(
          snapshotOf(work),
          work.aliases,
          models.get(deploymentId)?.processes.get(processId) ?? null,
        )
      : NO_BUSINESS_KEY),
    activeElements: activeElementsOf(snapshotOf(work)),
    ends: work.hasEnded ? ends?.join(' ') : undefined,
    reply: work.reply,
  };
}

/** Final replies of this batch by the key of the message that started their instance. */
function repliesByKey(
  works: readonly InstanceWork[],
): Map<string, InboxKey & { readonly reply: StoredReply }> {
  const replies = new Map<string, InboxKey & { readonly reply: StoredReply }>();
  for (const work of works) {
    const address = work.snapshot?.replyTo;
    if (work.reply === null || address === null || address === undefined || address.dedupKey === null)
      continue;
    const { tenant, module } = work.origin;
    const key = { tenant, module, channel: address.channel, dedupKey: address.dedupKey };
    replies.set(inboxText(key), { reply: work.reply, ...key });
  }
  return replies;
}

function takeReply(
  replies: Map<string, InboxKey & { readonly reply: StoredReply }>,
  key: InboxKey,
): StoredReply | null {
  if (replies.size === 0) return null;
  const text = inboxText(key);
  const found = replies.get(text);
  replies.delete(text);
  return found?.reply ?? null;
}

/** Only the number of inserted rows tells whether another commit has taken such a value, so COMMIT must wait for it. */
function takesUniqueAlias({ aliases }: InstanceWork): boolean {
  return aliases.some(({ isUnique }) => isUnique);
}

function writeAliases(
  runner: StatementRunner,
  works: readonly InstanceWork[],
  models: ReadonlyMap<string, PackageModel>,
): Promise<unknown>[] {
  if (works.every((work) => work.aliases.length === 0 && (work.readSnapshot?.aliases.length ?? 0) === 0))
    return [];
  const rows = works
    .filter((work) => !work.hasEnded && work.aliases.length > 0)
    .flatMap((work) =>
      work.aliases.map(({ deploymentId, name, value, isUnique, isSecret }) => {
        const identity = models.get(deploymentId)?.identity;
        if (identity === undefined) throw new Error(`deployment ${deploymentId} is not loaded`);
        const { tenant, module } = identity;
        return {
          tenant,
          module,
          name,
          value,
          isUnique,
          isHidden: isSecret === true,
          instanceId: work.origin.id,
        };
      }),
    );
  const ended = works
    .filter((work) => work.hasEnded && (work.readSnapshot?.aliases.length ?? 0) > 0)
    .map((work) => work.origin.id);
  const writes: Promise<unknown>[] = [];
  if (rows.length > 0) {
    const uniqueCount = rows.filter((row) => row.isUnique).length;
    const conflict = 'another commit registered one of the unique alias values';
    writes.push(expectCount(insertAliases(runner, rows), uniqueCount, conflict));
  }
  if (ended.length > 0) writes.push(deleteAliases(runner, ended));
  return writes;
}

function writeDeliveries(
  runner: StatementRunner,
  rows: readonly OutboxRow[],
  { outboxIds, stored }: SettledRows,
): Promise<unknown>[] {
  const writes: Promise<unknown>[] = [];
  if (rows.length > 0) writes.push(insertOutboxRows(runner, rows));
  if (outboxIds.length > 0) writes.push(deleteOutboxRows(runner, outboxIds));
  if (stored.sent.length > 0) writes.push(deleteSent(runner, stored.sent));
  if (stored.waiting.length > 0) writes.push(deleteWaiting(runner, stored.waiting));
  return writes;
}

function withdraws(work: InstanceWork): boolean {
  return work.isCancelled || work.withdrawnKeys.length > 0;
}

/** Withdraws tasks and deliveries. It may send further statements after its first answer, so COMMIT must wait for it. */
function writeWithdrawals(runner: StatementRunner, works: readonly InstanceWork[]): Promise<unknown>[] {
  if (!works.some(withdraws)) return [];
  const cancelledIds = works.filter((work) => work.isCancelled).map((work) => work.origin.id);
  const withdrawn = works
    .filter((work) => !work.isCancelled && work.withdrawnKeys.length > 0)
    .flatMap((work) =>
      work.withdrawnKeys.map((idempotencyKey) => ({
        instanceId: work.origin.id,
        idempotencyKey,
        isTimeout: work.timedOutKeys?.has(idempotencyKey) === true,
      })),
    );
  const writes: Promise<unknown>[] = [];
  if (withdrawn.length > 0) writes.push(withdrawDeliveries(runner, withdrawn));
  if (cancelledIds.length > 0) writes.push(withdrawInstances(runner, cancelledIds));
  return writes;
}

interface TimerWrites {
  readonly inserts: readonly TimerRow[];
  readonly deletes: readonly TimerKey[];
}

function timersOf(works: readonly InstanceWork[], settled: SettledRows): TimerWrites {
  const inserts: TimerRow[] = [];
  if (
    settled.timers.length === 0 &&
    works.every((work) => work.timersSet === null && work.timersCleared === null)
  )
    return { inserts, deletes: [] };
  const deletes = new Map<string, TimerKey>();
  const remove = ({ instanceId, waitId }: TimerKey): void => {
    deletes.set(timerText({ instanceId, waitId }), { instanceId, waitId });
  };
  for (const key of settled.timers) remove(key);
  for (const work of works) {
    for (const waitId of work.timersCleared ?? []) remove({ instanceId: work.origin.id, waitId });
    if (work.hasEnded) continue;
    for (const [waitId, timer] of work.timersSet ?? [])
      inserts.push({ instanceId: work.origin.id, waitId, ...timer });
  }
  return { inserts, deletes: [...deletes.values()] };
}

function writeTimers(runner: StatementRunner, { inserts, deletes }: TimerWrites): Promise<unknown>[] {
  const writes: Promise<unknown>[] = [];
  if (deletes.length > 0) writes.push(deleteTimers(runner, deletes));
  if (inserts.length > 0) writes.push(insertTimers(runner, inserts));
  return writes;
}
