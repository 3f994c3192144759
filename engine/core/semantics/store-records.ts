/**
 * Reads and writes the records of data stores. BPMN 2.0.2 §10.4.1.
 *
 * - A record is read and written inside the turn, and the turn reads its own writes.
 * - A record keeps the marks of what was written, because another package may read it.
 * - For `expect="unchanged"` the snapshot keeps the revision of each record as it was last read. A revision has the number
 *   of writes and the time of the last, so a record that was deleted and created again has a different revision.
 */
import { isContext, ownProperty, type Context, type Value } from '../../../definitions/data/values/value.ts';
import type { StoreReference } from '../../../definitions/model/data-store.ts';
import { isActivity, type ProcessDefinition } from '../../../definitions/model/model.ts';
import { withSentTimes } from '../../../definitions/model/time/sent-times.ts';
import { aliasText } from '../data/aliases.ts';
import { evaluate } from '../data/evaluate.ts';
import { countCopy } from '../data/scope-variables.ts';
import { equalValues } from '../data/value-equality.ts';
import { sentValue } from '../messages/sent-value.ts';
import type { Mark, Secrets } from '../secrets/mark-types.ts';
import { atPath, CLEAN, fieldOf as markOfField, hidden, withField } from '../secrets/mark.ts';
import { secretsOf } from '../secrets/requests.ts';
import { causeIn, markOfRecord } from '../secrets/scope-marks.ts';
import type { RecordKey } from '../state/effect.ts';
import { ElementFailure } from '../state/element-failure.ts';
import { NeedsRecord } from '../state/incomplete.ts';
import type { LiveToken } from '../state/live-state.ts';
import { recordName } from '../state/record-book.ts';
import type { Step } from '../state/step.ts';

/** The most record revisions that a snapshot tracks, since every turn rewrites them all. It is a guess, far above normal use. */
const MAX_REVISIONS = 10_000;

const checkedStores = new WeakMap<ProcessDefinition, ReadonlySet<string>>();

interface MarkedValue {
  readonly value: Value;
  readonly mark: Mark;
}

/** Reads a data store's record, or one field of it. @throws ElementFailure, NeedsRecord */
export function readStore(step: Step, token: LiveToken, reference: StoreReference): MarkedValue {
  const key = keyOf(step, token, reference, false);
  const record = recordAt(step, key);
  if (checkedStoresOf(token.scope.graph.process).has(key.store)) noteRevision(step, key);
  const [mark, { field }] = [markAt(step, token, key), reference];
  if (field === null) return { value: record, mark };
  const { marks } = token.scope.writes;
  return {
    value: fieldOf(record, reference, field),
    mark: marks === null ? CLEAN : markOfField(mark, field, marks.names),
  };
}

/** Writes a data store's record, or one field of it, after checking any `expect`. @throws ElementFailure, NeedsRecord */
export function writeStore(
  step: Step,
  token: LiveToken,
  reference: StoreReference,
  value: Value,
  mark: Mark,
): void {
  const { store, field, expect } = reference;
  const wanted = keyOf(step, token, reference, true);
  const record = field === null && expect === null ? null : recordAt(step, wanted);
  if (expect === 'unchanged') {
    if (revisionOf(step, wanted) !== step.revisions.get(recordName(wanted)))
      unexpected(`the record in the data store ${store} is not as this instance last read it`);
  } else if (expect !== null) {
    const present = field === null ? record : fieldOf(record, reference, field);
    const what = field === null ? 'the record' : `the field ${field} of the record`;
    const { rules } = token.scope.graph;
    if (!equalValues(withSentTimes(rules, present), withSentTimes(rules, evaluate(step, token, expect))))
      unexpected(`${what} in the data store ${store} is not what ${token.elementId} expects`);
  }
  // The engine's own table keeps types, so a zone that stays there needs no warning.
  let next = wanted.table ? sentValue(step, token, value) : withSentTimes(token.scope.graph.rules, value);
  if (field !== null) {
    const context = contextOf(record, reference, field);
    countCopy(token.scope, context);
    next = { ...context, [field]: next };
  }
  const whole = field === null ? mark : markWithField(step, token, wanted, field, { value, mark });
  // An instance that hides everything would hide the record for good, so it leaves that to the models.
  const keepsMarks = whole !== null && wanted.table === undefined && token.scope.writes.marks?.isAll !== true;
  putRecord(step, wanted, next, keepsMarks ? secretsOf(token.scope, next, whole) : undefined);
}

/** Any field of a record without marks may be secret. So a public field leaves it unmarked (null), and a secret one hides all of it. */
function markWithField(
  step: Step,
  token: LiveToken,
  key: RecordKey,
  field: string,
  written: MarkedValue,
): Mark | null {
  if (recordAt(step, key) === null || keptSecretsAt(step, key) !== undefined)
    return withField(markAt(step, token, key), field, written.mark);
  const secret = causeIn(token.scope, atPath([field], written.mark), { [field]: written.value });
  return secret === null ? null : hidden(secret);
}

export function putRecord(
  step: Step,
  { store, key, table }: RecordKey,
  value: Value,
  secrets?: Secrets,
): void {
  const write = {
    kind: 'recordWritten',
    store,
    key,
    value,
    ...(table && { table }),
    ...(secrets && { secrets }),
  } as const;
  step.openRecords().add(write);
  step.effects.push(write);
}

function unexpected(message: string): never {
  throw new ElementFailure('SUTRA.CORE.RECORD_UNEXPECTED', message);
}

/** Returns a record's value, including this turn's writes. @throws NeedsRecord if the record is not loaded */
export function recordAt(step: Step, key: RecordKey): Value {
  const record = step.records?.writesOf(key).at(-1) ?? { value: step.context.records?.get(key) };
  if (record.value === undefined) throw new NeedsRecord(key);
  return record.value;
}

function markAt(step: Step, { scope }: LiveToken, key: RecordKey): Mark {
  return recordAt(step, key) === null ? CLEAN : markOfRecord(scope, key.store, keptSecretsAt(step, key));
}

function keptSecretsAt(step: Step, key: RecordKey): Secrets | undefined {
  const written = step.records?.writesOf(key).at(-1);
  return written ? written.secrets : step.context.records?.secretsOf(key);
}

/** Returns the record's revision as it will be stored, or undefined if there is no such record. */
function revisionOf(step: Step, key: RecordKey): string | undefined {
  if (recordAt(step, key) === null) return undefined;
  const stored = step.context.records?.revisionOf(key);
  if (stored === undefined) throw new NeedsRecord(key);
  const { length } = step.records?.writesOf(key) ?? [];
  return `${stored.rev + length}@${(length === 0 ? stored.atMs : null) ?? step.context.nowMs}`;
}

function noteRevision(step: Step, key: RecordKey): void {
  const revision = revisionOf(step, key);
  const { revisions } = step;
  revisions.delete(recordName(key));
  if (revision === undefined) return;
  if (revisions.size >= MAX_REVISIONS) {
    const message = `an instance can read at most ${MAX_REVISIONS} records of stores that it writes with expect="unchanged"`;
    throw new ElementFailure('SUTRA.CORE.COST_LIMIT', message);
  }
  revisions.set(recordName(key), revision);
}

/** The stores that the process writes with `expect="unchanged"`. */
function checkedStoresOf(process: ProcessDefinition): ReadonlySet<string> {
  const known = checkedStores.get(process);
  if (known !== undefined) return known;
  const mappings = [...process.nodes.values()]
    .filter(isActivity)
    .flatMap(({ data }) => [...data.inputs, ...data.outputs]);
  const stores = new Set(
    mappings.flatMap(({ to }) =>
      to.kind === 'store' && to.store.expect === 'unchanged' ? to.store.store : [],
    ),
  );
  checkedStores.set(process, stores);
  return stores;
}

function fieldOf(record: Value, reference: StoreReference, field: string): Value {
  return ownProperty(contextOf(record, reference, field), field) ?? null;
}

/** A record that is not there yet begins as an empty context. */
function contextOf(record: Value, { store }: StoreReference, field: string): Context {
  if (record === null) return {};
  if (isContext(record)) return record;
  throw new ElementFailure(
    'SUTRA.CORE.RECORD_FIELD_INVALID',
    `the record in the data store ${store} is not a context and has no field ${field}`,
  );
}

/** Evaluates a record's key. It is converted to a string as an alias is, so 1 and "1" name the same record. */
function keyOf(step: Step, token: LiveToken, reference: StoreReference, isWrite: boolean): RecordKey {
  const { store } = reference;
  const result = aliasText(evaluate(step, token, reference.key));
  if (result.kind !== 'text') {
    const problem = result.kind === 'none' ? 'is null' : result.reason;
    throw new ElementFailure(
      'SUTRA.CORE.RECORD_KEY_INVALID',
      `the key for the data store ${store} ${problem}`,
    );
  }
  const key = { store, key: result.text, isForUpdate: isWrite || reference.isForUpdate };
  const table = token.scope.graph.process.storeTables?.get(store);
  if (table === undefined) return key;
  const problem = step.context.records?.problemWith({ table, ...key }, isWrite) ?? null;
  if (problem === null) return { table, ...key };
  throw new ElementFailure('SUTRA.CORE.RECORD_REFUSED', `the table of the data store ${store} ${problem}`);
}
