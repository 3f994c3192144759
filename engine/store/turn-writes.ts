/**
 * What nearly every turn writes, as one statement: the instance's row, the keys and receipts of what it took in, its line in
 * the history. A statement has a price of its own on both sides, and a lone turn would pay it five times.
 *
 * W1 Whatever does not hold fails in the database, so that COMMIT can be sent right behind: an inbox key that another
 *    commit took meanwhile breaks `inbox_pkey`; an instance that changed or a task that went under its own lock, which only
 *    a bug can cause, divides by zero. `isWriteConflict` knows both.
 * W2 Inbox keys are inserted in one order everywhere, so that two commits that race for several keys wait for each other
 *    instead of deadlocking. Nothing else in here can wait: the other rows are new, or locked by this transaction.
 * W3 A receipt of a used (task, generation) is never overwritten: the first answer stands.
 */
import type { StatementRunner } from '../transport.ts';
import type { Statement } from './database.ts';
import type { Receipt } from './external-tasks-settle.ts';
import type { InboxRow, StoredReply } from './turn-inbox.ts';

export interface InstanceWrite {
  readonly id: string;
  readonly deploymentId: string;
  readonly tenant: string;
  readonly module: string;
  readonly processId: string;
  readonly status: 'running' | 'completed' | 'terminated' | 'failed';
  readonly snapshot: string;
  readonly turn: number;
  /** The turn that was read: the update's guard. Unused by an insert. */
  readonly readTurn: number;
  readonly failureCode: string | null;
  readonly failureMessage: string | null;
  readonly failureElement: string | null;
  /** Kept only while there is none: the first reply is the answer. */
  readonly reply: StoredReply | null;
}

export interface HistoryRow {
  readonly instanceId: string;
  readonly turn: number;
  /** A JSON list. */
  readonly entries: string;
}

export interface TurnWrites {
  readonly inserts: readonly InstanceWrite[];
  readonly updates: readonly InstanceWrite[];
  readonly inbox: readonly (InboxRow & { readonly reply: StoredReply | null })[];
  /** Settled tasks, which go. */
  readonly taskIds: readonly string[];
  readonly receipts: readonly Receipt[];
  readonly history: readonly HistoryRow[];
}

/** What is written to one table. */
interface Clause {
  /** `at` names the clause's own parameters, counted from 1. */
  readonly text: (at: (position: number) => string) => string;
  readonly columns: (writes: TurnWrites) => readonly unknown[];
  /** Its name, where it must return as many rows as it was given. */
  readonly guarded?: string;
}

const BEGUN: Clause = {
  text: (at) => `
begun AS (
  INSERT INTO instance (id, deployment_id, tenant, module, process_id, status, snapshot, turn,
    failure_code, failure_message, failure_element, reply, ended_at)
  SELECT w.id, w.deployment_id, w.tenant, w.module, w.process_id, w.status, w.snapshot, w.turn,
    w.failure_code, w.failure_message, w.failure_element, w.reply,
    CASE WHEN w.status IN ('completed', 'terminated') THEN now() END
  FROM unnest(${at(1)}::uuid[], ${at(2)}::text[], ${at(3)}::text[], ${at(4)}::text[], ${at(5)}::text[], ${at(6)}::text[], ${at(7)}::text[],
    ${at(8)}::integer[], ${at(9)}::text[], ${at(10)}::text[], ${at(11)}::text[], ${at(12)}::jsonb[])
    AS w (id, deployment_id, tenant, module, process_id, status, snapshot, turn,
      failure_code, failure_message, failure_element, reply)
)`,
  columns: ({ inserts }) => insertColumns(inserts),
};

const CHANGED: Clause = {
  text: (at) => `
changed AS (
  UPDATE instance SET
    deployment_id = w.deployment_id,
    status = w.status,
    snapshot = w.snapshot,
    turn = w.turn,
    failure_code = w.failure_code,
    failure_message = w.failure_message,
    failure_element = w.failure_element,
    reply = COALESCE(instance.reply, w.reply),
    updated_at = now(),
    ended_at = CASE WHEN w.status IN ('completed', 'terminated') THEN COALESCE(instance.ended_at, now()) END
  FROM unnest(${at(1)}::uuid[], ${at(2)}::text[], ${at(3)}::text[], ${at(4)}::text[], ${at(5)}::integer[], ${at(6)}::integer[], ${at(7)}::text[],
    ${at(8)}::text[], ${at(9)}::text[], ${at(10)}::jsonb[])
    AS w (id, deployment_id, status, snapshot, turn, read_turn, failure_code, failure_message, failure_element, reply)
  WHERE instance.id = ANY(${at(1)}::uuid[])
    AND instance.id = w.id
    AND instance.turn = w.read_turn
  RETURNING instance.id
)`,
  columns: ({ updates }) => updateColumns(updates),
  guarded: 'changed',
};

const RECORDED: Clause = {
  text: (at) => `
recorded AS (
  INSERT INTO inbox (tenant, module, channel, dedup_key, instance_id, reply)
  SELECT k.tenant, k.module, k.channel, k.dedup_key, k.instance_id, k.reply
  FROM unnest(${at(1)}::text[], ${at(2)}::text[], ${at(3)}::text[], ${at(4)}::text[], ${at(5)}::uuid[], ${at(6)}::jsonb[])
    AS k (tenant, module, channel, dedup_key, instance_id, reply)
  ORDER BY k.tenant, k.module, k.channel, k.dedup_key
)`,
  columns: ({ inbox }) => inboxColumns(inbox),
};

const SETTLED: Clause = {
  text: (at) => `
settled AS (
  DELETE FROM external_task
  WHERE id = ANY(${at(1)}::uuid[])
  RETURNING id
)`,
  columns: ({ taskIds }) => [taskIds],
  guarded: 'settled',
};

const ANSWERED: Clause = {
  text: (at) => `
answered AS (
  INSERT INTO receipt (task_id, generation, completion_id, outcome, lock_owner, body_hash, channel, instance_id)
  SELECT r.task_id, r.generation, r.completion_id, r.outcome, r.lock_owner, r.body_hash, r.channel, r.instance_id
  FROM unnest(${at(1)}::uuid[], ${at(2)}::integer[], ${at(3)}::text[], ${at(4)}::text[], ${at(5)}::text[], ${at(6)}::bytea[], ${at(7)}::text[], ${at(8)}::uuid[])
    AS r (task_id, generation, completion_id, outcome, lock_owner, body_hash, channel, instance_id)
  ON CONFLICT (task_id, generation) DO NOTHING
)`,
  columns: ({ receipts }) => receiptColumns(receipts),
};

const TOLD: Clause = {
  text: (at) => `
told AS (
  INSERT INTO history (instance_id, turn, entries)
  SELECT h.instance_id, h.turn, h.entries
  FROM unnest(${at(1)}::uuid[], ${at(2)}::integer[], ${at(3)}::jsonb[]) AS h (instance_id, turn, entries)
)`,
  columns: ({ history }) => historyColumns(history),
};

const NOTHING: TurnWrites = { inserts: [], updates: [], inbox: [], taskIds: [], receipts: [], history: [] };

function writing(
  name: string,
  clauses: readonly Clause[],
): Statement & { readonly clauses: readonly Clause[] } {
  const texts: string[] = [];
  const guards = ['true'];
  let before = 0;
  const at = (position: number): string => `$${before + position}`;
  for (const { text, columns, guarded } of clauses) {
    texts.push(text(at));
    if (guarded !== undefined)
      guards.push(`(SELECT count(*) FROM ${guarded}) = cardinality(${at(1)}::uuid[])`);
    before += columns(NOTHING).length;
  }
  return {
    name,
    text: `\nWITH${texts.join(',')}\nSELECT 1 / (${guards.join(' AND ')})::integer AS guard, pg_current_xact_id()::xid::text AS "writtenBy"`,
    clauses,
  };
}

/** Uses `instance_pkey` and `external_task_pkey`. */
export const WRITE_TURNS = writing('write_turns', [BEGUN, CHANGED, RECORDED, SETTLED, ANSWERED, TOLD]);

/** PostgreSQL sets a clause up also when it has no rows, which is most of what a lone turn costs it. */
export const WRITE_FIRST_TURNS = writing('write_first_turns', [BEGUN, RECORDED, TOLD]);
export const WRITE_LATER_TURNS = writing('write_later_turns', [CHANGED, RECORDED, SETTLED, ANSWERED, TOLD]);

/**
 * Answers the id of the transaction, which the rows now have as their `xmin`.
 * Rejects with an error of which `isWriteConflict` is true when a row was not as this transaction had found it.
 */
export async function writeTurns(runner: StatementRunner, writes: TurnWrites): Promise<string> {
  const statement = statementFor(writes);
  const values: unknown[] = [];
  for (const { columns } of statement.clauses) values.push(...columns(writes));
  const [answer] = await runner.run<{ readonly writtenBy: string }>(statement, values);
  if (answer === undefined) throw new Error(`${statement.name} answered no row`);
  return answer.writtenBy;
}

function statementFor({ inserts, updates, taskIds, receipts }: TurnWrites): typeof WRITE_TURNS {
  if (inserts.length === 0) return WRITE_LATER_TURNS;
  return updates.length + taskIds.length + receipts.length === 0 ? WRITE_FIRST_TURNS : WRITE_TURNS;
}

/** Another commit took one of the inbox keys, or a row is not as it was known: nothing was written. */
export function isWriteConflict(error: unknown): boolean {
  if (!(error instanceof Error) || !('code' in error)) return false;
  if (error.code === '22012') return true;
  return error.code === '23505' && 'constraint' in error && error.constraint === 'inbox_pkey';
}

function insertColumns(writes: readonly InstanceWrite[]): readonly unknown[] {
  return [
    writes.map((write) => write.id),
    writes.map((write) => write.deploymentId),
    writes.map((write) => write.tenant),
    writes.map((write) => write.module),
    writes.map((write) => write.processId),
    writes.map((write) => write.status),
    writes.map((write) => write.snapshot),
    writes.map((write) => write.turn),
    ...outcomeColumns(writes),
  ];
}

function updateColumns(writes: readonly InstanceWrite[]): readonly unknown[] {
  return [
    writes.map((write) => write.id),
    writes.map((write) => write.deploymentId),
    writes.map((write) => write.status),
    writes.map((write) => write.snapshot),
    writes.map((write) => write.turn),
    writes.map((write) => write.readTurn),
    ...outcomeColumns(writes),
  ];
}

function outcomeColumns(writes: readonly InstanceWrite[]): readonly unknown[] {
  return [
    writes.map((write) => write.failureCode),
    writes.map((write) => write.failureMessage),
    writes.map((write) => write.failureElement),
    writes.map((write) => encodeReply(write.reply)),
  ];
}

function inboxColumns(rows: TurnWrites['inbox']): readonly unknown[] {
  return [
    rows.map((row) => row.tenant),
    rows.map((row) => row.module),
    rows.map((row) => row.channel),
    rows.map((row) => row.dedupKey),
    rows.map((row) => row.instanceId),
    rows.map((row) => encodeReply(row.reply)),
  ];
}

function receiptColumns(receipts: readonly Receipt[]): readonly unknown[] {
  return [
    receipts.map((receipt) => receipt.taskId),
    receipts.map((receipt) => receipt.generation),
    receipts.map((receipt) => receipt.completionId),
    receipts.map((receipt) => receipt.outcome),
    receipts.map((receipt) => receipt.lockOwner),
    receipts.map((receipt) => receipt.bodyHash),
    receipts.map((receipt) => receipt.channel),
    receipts.map((receipt) => receipt.instanceId),
  ];
}

function historyColumns(rows: readonly HistoryRow[]): readonly unknown[] {
  return [rows.map((row) => row.instanceId), rows.map((row) => row.turn), rows.map((row) => row.entries)];
}

function encodeReply(reply: StoredReply | null): string | null {
  return reply === null ? null : JSON.stringify(reply);
}
