/**
 * The lists of a snapshot that grow with a loop: its items, its outputs and its compensation records. They are
 * stored like large values, so a turn that leaves one unchanged does not parse, measure or serialise it.
 *
 * A list that still grows is kept in chunks, which never change. Only its newest entries are outside a chunk.
 */
import { memorySize } from '../../../definitions/data/values/memory-size.ts';
import type { CompensationRecord, CompensationState, LoopState, Snapshot, Token } from './snapshot.ts';

/** Chunks are joined up to this length and this `memorySize`, which bounds the work of the turn that joins them. */
const MAX_JOINED_LENGTH = 1_024;
const MAX_JOINED_BYTES = 8 * 1024 * 1024;

export type Chunks<Entry> = readonly (readonly Entry[])[];

/** Appends a chunk. Chunks of about the same length are joined, so there are few of them, and an entry is written only a few times. */
export function withChunk<Entry>(chunks: Chunks<Entry>, added: readonly Entry[]): Chunks<Entry> {
  const last = chunks.at(-1);
  if (last === undefined || last.length >= 2 * added.length || last.length + added.length > MAX_JOINED_LENGTH)
    return [...chunks, added];
  if (memorySize(last) + memorySize(added) > MAX_JOINED_BYTES) return [...chunks, added];
  return withChunk(chunks.slice(0, -1), last.concat(added));
}

export function withInnerRecords(record: CompensationRecord): readonly CompensationRecord[] {
  return [record, ...(record.records ?? []).flatMap(withInnerRecords)];
}

/** Lists the outermost records of a snapshot or of one part, including those that a token is about to undo. */
export function heldRecords({
  compensations = [],
  tokens,
}: Pick<Snapshot, 'compensations' | 'tokens'>): readonly CompensationRecord[] {
  const runs = tokens.flatMap(({ compensating }) => compensating?.groups.flat() ?? []);
  return [...compensations, ...runs.map(({ record }) => record)];
}

/** Replaces a list by the id of its stored value, or the other way round. */
type Replace = (list: unknown) => unknown;

/** Passes each long list of the snapshot through `replace`. Most snapshots have none, and are returned as they are. */
export function replaceLongLists<Stored extends Pick<Snapshot, 'tokens' | 'compensations' | 'undoValues'>>(
  snapshot: Stored,
  replace: Replace,
): Stored {
  const { tokens, compensations, undoValues } = snapshot;
  if (compensations === undefined && !tokens.some(hasLists)) return snapshot;
  return {
    ...snapshot,
    tokens: tokens.map((token) => (hasLists(token) ? inToken(token, replace) : token)),
    ...(compensations && { compensations: compensations.map((record) => inRecord(record, replace)) }),
    ...(undoValues && { undoValues: undoValues.map(replace) as typeof undoValues }),
  };
}

function hasLists({ loop, compensating }: Token): boolean {
  return loop !== undefined || compensating !== undefined;
}

function inToken(token: Token, replace: Replace): Token {
  const { loop, compensating } = token;
  if (loop !== undefined) return { ...token, loop: inLoop(loop, replace) };
  return compensating === undefined ? token : { ...token, compensating: inGroups(compensating, replace) };
}

function inLoop(loop: LoopState, replace: Replace): LoopState {
  const { items, itemIds, earlierOutputs, sharedInputs } = loop;
  return {
    ...loop,
    ...(items && { items: replace(items) as typeof items }),
    ...(itemIds && { itemIds: replace(itemIds) as typeof itemIds }),
    ...(earlierOutputs && { earlierOutputs: earlierOutputs.map(replace) as typeof earlierOutputs }),
    ...(sharedInputs && { sharedInputs: sharedInputs.map(replace) as typeof sharedInputs }),
  };
}

function inGroups(state: CompensationState, replace: Replace): CompensationState {
  const groups = state.groups.map((group) =>
    group.map((run) => ({ ...run, record: inRecord(run.record, replace) })),
  );
  return { ...state, groups };
}

function inRecord(record: CompensationRecord, replace: Replace): CompensationRecord {
  const { records } = record;
  return records === undefined ? record : { ...record, records: replace(records) as typeof records };
}
