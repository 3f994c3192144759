/**
 * Combines the writes of a usual turn in one statement: the instance's row, dedup keys, completed tasks, receipts and history.
 * Each statement has a fixed cost in the engine and the server, which a batch of one turn would otherwise pay five times.
 *
 * - Every failed check raises a write conflict (`isWriteConflict`), so COMMIT can be sent without waiting. A check fails if
 *   another commit took an inbox key, or if a locked instance or task changed, which only a bug can cause.
 * - All commits insert inbox keys in the same order, so racing commits wait for each other instead of deadlocking. Nothing else
 *   here can wait: the other rows are new, or locked by this transaction.
 * - The first receipt for a task and generation is never overwritten.
 */
import type { PayloadCipher } from '../../ports/payload-cipher.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';
import { RowParameters, type Columns, type Form, type RowsSql } from '../driver/row-parameters.ts';
import { END_TIME } from '../export/horizon.ts';
import type { Receipt } from '../tasks/receipts.ts';
import { INBOX_KEY_COLUMNS, sealReply, type InboxRow, type StoredReply } from './inbox.ts';

/** The column `ends` has this value until the instance ends, and afterwards if its ends are not known. */
export const UNKNOWN_ENDS = '-';

/** Lists by time take the time in an instance's id for its `created_at`, unless the two differ by this much. */
export const MAX_ID_DRIFT_MS = 2_000;

export interface InstanceWrite {
  readonly id: string;
  readonly deploymentId: string;
  readonly tenant: string;
  readonly module: string;
  readonly processId: string;
  readonly status: 'running' | 'completed' | 'terminated' | 'failed';
  readonly snapshot: string;
  readonly turn: number;
  /** An update applies only if the row still has this turn number. An insert ignores it. */
  readonly readTurn: number;
  readonly failureCode: string | null;
  readonly failureMessage: string | null;
  readonly failureElement: string | null;
  /** Lists show the instance at this id, if its own follows from a cause. It is written only when the instance is inserted. */
  readonly sortId?: string | null;
  /** The business key is written only when the instance is inserted. */
  readonly businessKey?: string | null;
  readonly isKeyHidden?: boolean;
  /** The ids of the elements that have a token, separated by spaces. */
  readonly activeElements?: string;
  /** The ids of the ends that an ended instance has reached, separated by spaces. */
  readonly ends?: string | undefined;
  /** The reply is stored only if the instance has none yet, so the first reply is kept. */
  readonly reply: StoredReply | null;
}

export interface HistoryRow {
  readonly instanceId: string;
  readonly turn: number;
  /** The turn's history entries, as a JSON array. */
  readonly entries: string;
}

export interface TurnWrites {
  readonly inserts: readonly InstanceWrite[];
  readonly updates: readonly InstanceWrite[];
  readonly inbox: readonly (InboxRow & { readonly reply: StoredReply | null })[];
  /** The ids of the settled tasks, which are deleted. */
  readonly taskIds: readonly string[];
  readonly receipts: readonly Receipt[];
  readonly history: readonly HistoryRow[];
}

/** A clause writes one table. */
interface Clause {
  readonly given: Pick<RowParameters<never>, 'text' | 'parameterCount'>;
  readonly text: (given: RowsSql) => string;
  readonly rowsOf: (writes: TurnWrites) => readonly unknown[];
  readonly values: (form: Form, writes: TurnWrites, cipher: PayloadCipher) => readonly unknown[];
}

function clause<Row>(
  rowsOf: (writes: TurnWrites) => readonly Row[],
  given: RowParameters<Row>,
  text: Clause['text'],
): Clause {
  return {
    given,
    text,
    rowsOf,
    values: (form, writes, cipher) => given.values(form, rowsOf(writes), cipher),
  };
}

const OUTCOME_COLUMNS: Columns<InstanceWrite> = {
  failure_code: ['text', (row) => row.failureCode],
  failure_message: ['text', (row, cipher) => cipher.seal(row.failureMessage, row.id)],
  failure_element: ['text', (row) => row.failureElement],
  reply: ['jsonb', (row, cipher) => sealReply(cipher, row.reply, row.id)],
  active_elements: ['text', (row) => row.activeElements ?? null],
  ends: ['text', (row) => row.ends ?? UNKNOWN_ENDS],
};

const NOW_MS = `date_part('epoch', now()) * 1000`;

/** A list by time relies on the time in `sort_id`, so one that is far from the start gets the time of the start. */
const SORT_ID = `CASE
      WHEN abs(('x' || left(replace(w.sort_id::text, '-', ''), 12))::bit(48)::bigint - ${NOW_MS}) >= ${MAX_ID_DRIFT_MS}
      THEN (lpad(to_hex((${NOW_MS})::bigint), 12, '0') || right(w.sort_id::text, 22))::uuid
      ELSE w.sort_id END`;

const NEW_INSTANCES = clause(
  ({ inserts }) => inserts,
  new RowParameters<InstanceWrite>({
    id: ['uuid', (row) => row.id],
    deployment_id: ['text', (row) => row.deploymentId],
    tenant: ['text', (row) => row.tenant],
    module: ['text', (row) => row.module],
    process_id: ['text', (row) => row.processId],
    status: ['text', (row) => row.status],
    snapshot: ['text', (row, cipher) => cipher.seal(row.snapshot, row.id)],
    turn: ['integer', (row) => row.turn],
    business_key: ['text', (row) => row.businessKey ?? null],
    is_key_hidden: ['boolean', (row) => row.isKeyHidden === true],
    sort_id: ['uuid', (row) => row.sortId ?? null],
    ...OUTCOME_COLUMNS,
  }),
  ({ rows }) => `
begun AS (
  INSERT INTO instance (id, deployment_id, tenant, module, process_id, status, snapshot, turn,
    failure_code, failure_message, failure_element, reply, business_key, is_key_hidden, active_elements, ends, ended_at, sort_id)
  SELECT w.id, w.deployment_id, w.tenant, w.module, w.process_id, w.status, w.snapshot, w.turn,
    w.failure_code, w.failure_message, w.failure_element, w.reply, w.business_key, w.is_key_hidden, w.active_elements, w.ends,
    CASE WHEN w.status IN ('completed', 'terminated') THEN ${END_TIME} END,
    ${SORT_ID}
  FROM ${rows} AS w
)`,
);

const CHANGED_INSTANCES = clause(
  ({ updates }) => updates,
  new RowParameters<InstanceWrite>({
    id: ['uuid', (row) => row.id],
    deployment_id: ['text', (row) => row.deploymentId],
    status: ['text', (row) => row.status],
    snapshot: ['text', (row, cipher) => cipher.seal(row.snapshot, row.id)],
    turn: ['integer', (row) => row.turn],
    read_turn: ['integer', (row) => row.readTurn],
    ...OUTCOME_COLUMNS,
  }),
  ({ rows, anyKey }) => `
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
    active_elements = w.active_elements,
    ends = w.ends,
    updated_at = now(),
    ended_at = CASE WHEN w.status IN ('completed', 'terminated') THEN COALESCE(instance.ended_at, ${END_TIME}) END
  FROM ${rows} AS w
  WHERE instance.id = ${anyKey}
    AND instance.id = w.id
    AND instance.turn = w.read_turn
  RETURNING instance.id
)`,
);

const INBOX = clause(
  ({ inbox }) => inbox,
  new RowParameters<TurnWrites['inbox'][number]>({
    ...INBOX_KEY_COLUMNS,
    instance_id: ['uuid', (row) => row.instanceId],
    reply: ['jsonb', (row, cipher) => sealReply(cipher, row.reply, row.tenant)],
    content_digest: ['text', (row, cipher) => cipher.seal(row.contentDigest ?? null, row.tenant)],
  }),
  ({ rows }) => `
recorded AS (
  INSERT INTO inbox (tenant, module, channel, dedup_key, instance_id, reply, content_digest)
  SELECT k.tenant, k.module, k.channel, k.dedup_key, k.instance_id, k.reply, k.content_digest
  FROM ${rows} AS k
  ORDER BY k.tenant, k.module, k.channel, k.dedup_key
  ON CONFLICT DO NOTHING
  RETURNING true
)`,
);

const SETTLED_TASKS = clause(
  ({ taskIds }) => taskIds,
  new RowParameters<string>({ id: ['uuid', (id) => id] }),
  ({ anyKey }) => `
settled AS (
  DELETE FROM external_task
  WHERE id = ${anyKey}
  RETURNING id
)`,
);

/** The task is locked, so no other commit can add its receipt. ON CONFLICT would write one more WAL record for each row. */
const RECEIPTS = clause(
  ({ receipts }) => receipts,
  new RowParameters<Receipt>({
    task_id: ['uuid', (row) => row.taskId],
    generation: ['integer', (row) => row.generation],
    completion_id: ['text', (row) => row.completionId],
    outcome: ['text', (row) => row.outcome],
    lock_owner: ['text', (row) => row.lockOwner],
    body_hash: ['bytea', (row, cipher) => cipher.seal(row.bodyHash, row.taskId)],
    channel: ['text', (row) => row.channel],
    instance_id: ['uuid', (row) => row.instanceId],
  }),
  ({ rows }) => `
answered AS (
  INSERT INTO receipt (task_id, generation, completion_id, outcome, lock_owner, body_hash, channel, instance_id)
  SELECT r.task_id, r.generation, r.completion_id, r.outcome, r.lock_owner, r.body_hash, r.channel, r.instance_id
  FROM ${rows} AS r
  WHERE NOT EXISTS (SELECT FROM receipt WHERE task_id = r.task_id AND generation = r.generation OFFSET 0)
)`,
);

const HISTORY = clause(
  ({ history }) => history,
  new RowParameters<HistoryRow>({
    instance_id: ['uuid', (row) => row.instanceId],
    turn: ['integer', (row) => row.turn],
    entries: ['text', (row, cipher) => cipher.seal(row.entries, row.instanceId)],
  }),
  ({ rows }) => `
told AS (
  INSERT INTO history (instance_id, turn, entries)
  SELECT h.instance_id, h.turn, h.entries
  FROM ${rows} AS h
)`,
);

/** Clauses that must return as many rows as they were given, with their names. */
const GUARDED: ReadonlyMap<Clause, string> = new Map([
  [CHANGED_INSTANCES, 'changed'],
  [INBOX, 'recorded'],
  [SETTLED_TASKS, 'settled'],
]);

interface WriteStatement extends Statement {
  readonly form: Form;
  readonly clauses: readonly Clause[];
}

function writeStatement(name: string, form: Form, clauses: readonly Clause[]): WriteStatement {
  const texts: string[] = [];
  const guards = ['true'];
  let before = 0;
  for (const each of clauses) {
    const given = each.given.text(form, before);
    texts.push(each.text(given));
    const guarded = GUARDED.get(each);
    if (guarded !== undefined) guards.push(given.areAllIn(guarded));
    before += each.given.parameterCount;
  }
  return {
    name,
    text: `\nWITH${texts.join(',')}\nSELECT ${guard(guards.join(' AND '))} AS guard, pg_current_xact_id()::xid::text AS "writtenBy"`,
    form,
    clauses,
  };
}

const FIRST = [NEW_INSTANCES, INBOX, HISTORY];
const LATER = [CHANGED_INSTANCES, INBOX, SETTLED_TASKS, RECEIPTS, HISTORY];

/** Uses `instance_pkey` and `external_task_pkey`. */
export const WRITE_TURNS = writeStatement('write_turns', 'many', [NEW_INSTANCES, ...LATER]);

/** These variants leave out unused clauses, because PostgreSQL initialises a clause even if it has no rows. */
export const WRITE_FIRST_TURNS = writeStatement('write_first_turns', 'many', FIRST);
export const WRITE_LATER_TURNS = writeStatement('write_later_turns', 'many', LATER);

/** These statements serve a batch of one usual turn, with exactly one row in each clause. */
export const WRITE_START = writeStatement('write_start', 'one', [NEW_INSTANCES, HISTORY]);
export const WRITE_KEYED_START = writeStatement('write_keyed_start', 'one', FIRST);
/** A worker's completion needs no row in `receipt`, because its attempt serves as one. */
export const WRITE_COMPLETION = writeStatement('write_completion', 'one', [
  CHANGED_INSTANCES,
  INBOX,
  SETTLED_TASKS,
  HISTORY,
]);
export const WRITE_TURN = writeStatement('write_turn', 'one', [CHANGED_INSTANCES, HISTORY]);
export const WRITE_KEYED_TURN = writeStatement('write_keyed_turn', 'one', [
  CHANGED_INSTANCES,
  INBOX,
  HISTORY,
]);

/** The specialised statements for writing turns, cheapest first. The first that fits a batch is used. */
const NARROWER = [
  WRITE_START,
  WRITE_COMPLETION,
  WRITE_KEYED_START,
  WRITE_TURN,
  WRITE_KEYED_TURN,
  WRITE_FIRST_TURNS,
  WRITE_LATER_TURNS,
];

/**
 * Returns the id of the transaction, which the rows now have as their `xmin`. If a row was not as this transaction had found it, it rejects
 * with an error that `isWriteConflict` recognises.
 */
export function writeTurns(runner: StatementRunner, writes: TurnWrites): Promise<string> {
  const statement = NARROWER.find((narrower) => fits(narrower, writes)) ?? WRITE_TURNS;
  const values: unknown[] = [];
  for (const each of statement.clauses) values.push(...each.values(statement.form, writes, runner.cipher));
  return runner.run<ResultRow>(statement, values).then(writerOf);
}

interface ResultRow {
  readonly writtenBy: string;
}

function writerOf([answer]: readonly ResultRow[]): string {
  if (answer === undefined) throw new Error('the statement that writes turns answered no row');
  return answer.writtenBy;
}

export function hasRows(writes: TurnWrites): boolean {
  return WRITE_TURNS.clauses.some((each) => each.rowsOf(writes).length > 0);
}

function fits({ form, clauses }: WriteStatement, writes: TurnWrites): boolean {
  return WRITE_TURNS.clauses.every((each) => {
    const { length } = each.rowsOf(writes);
    return clauses.includes(each) ? form === 'many' || length === 1 : length === 0;
  });
}

/** An SQL expression that fails its statement with a write conflict unless `condition` is true. */
export function guard(condition: string): string {
  return `CASE WHEN ${condition} THEN 1 ELSE raise_write_conflict() END`;
}

/**
 * Builds an ON CONFLICT clause that fails the INSERT with a write conflict if `key` is taken.
 * @param column any column of the table; the syntax needs one, but it is never updated
 */
export function guardKey(key: string, column: string): string {
  return `ON CONFLICT ${key} DO UPDATE SET ${column} = excluded.${column} WHERE raise_write_conflict() = 1`;
}

/**
 * Returns whether nothing was written because another commit took a key or changed a row. Every expected race raises this one
 * error, which explains itself in the server's log. A unique violation would look like a bug there, and reveal the key.
 */
export function isWriteConflict(error: unknown): boolean {
  // The SQLSTATE of `raise_write_conflict`.
  return error instanceof Error && 'code' in error && error.code === 'SU001';
}
