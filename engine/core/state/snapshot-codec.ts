/**
 * Snapshots and their parts as text, for the store.
 *
 * C1 `decodeSnapshot(encodeSnapshot(s))` deep-equals `s` without its parts, and
 *    `decodePart(encodePart(p))` deep-equals `p`, the types of variables included (S1).
 * C2 Equal snapshots have equal text: properties are written in the order of `Snapshot`.
 * C3 A later version of the format is refused, never guessed at.
 * C4 With a keeper, the text of a snapshot does not grow with its large variables: it names them, and
 *    `restoreValues` puts them back.
 */
import { InvariantError } from '../../../base/invariant-error.ts';
import { knownMemorySize, memorySize } from '../../../definitions/values/memory-size.ts';
import { parseWithValues, stringifyWithValues } from '../../../definitions/values/value-codec.ts';
import type { Context, Value } from '../../../definitions/values/value.ts';
import type { Part, Scope, Snapshot } from './snapshot.ts';

/** Characters of its text from which a variable is large. A guess: some times what naming it costs. */
export const LARGE_VALUE_LENGTH = 8_192;

/** The `memorySize` from which variables are not written out together just to learn that they are large. */
const SURELY_LARGE_BYTES = 64 * LARGE_VALUE_LENGTH;

export const NO_VALUE_IDS: ReadonlySet<string> = new Set();

/** Keeps the large variables of a snapshot beside its text. */
export interface ValueKeeper {
  /** The id of a large value that was kept before; null for any other. */
  idOf(value: Value): string | null;
  /** Keeps a large value. Gives its id: the same for equal texts. */
  keep(value: Value, text: string): string;
}

/** A snapshot as its text says it: large variables are null, and named. */
export interface StoredSnapshot extends Omit<Snapshot, 'scopes' | 'parts'> {
  readonly scopes: readonly StoredScope[];
}

interface StoredScope extends Scope {
  /** The ids of large variables by name. */
  readonly largeValues?: Readonly<Record<string, string>>;
}

/** The parts are left out: they have texts of their own. Without a keeper everything is in the text. */
export function encodeSnapshot(snapshot: Snapshot, keeper: ValueKeeper | null = null): string {
  const { scopes } = snapshot;
  if (keeper === null) return textOf(snapshot, scopes.map(inOrder));
  const isLarge = (value: Value): boolean =>
    typeof value === 'string'
      ? value.length >= LARGE_VALUE_LENGTH
      : keeper.idOf(value) !== null || knownMemorySize(value) >= SURELY_LARGE_BYTES;
  if (!scopes.some(({ variables }) => Object.values(variables).some(isLarge))) {
    // Nearly all are smaller as a whole than one large value.
    const whole = textOf(snapshot, scopes.map(inOrder));
    if (whole.length < LARGE_VALUE_LENGTH) return whole;
  }
  return textOf(
    snapshot,
    scopes.map((scope) => withoutLarge(scope, keeper)),
  );
}

function textOf(snapshot: Snapshot, scopes: readonly StoredScope[]): string {
  return stringifyWithValues({
    formatVersion: snapshot.formatVersion,
    instanceId: snapshot.instanceId,
    deploymentId: snapshot.deploymentId,
    processId: snapshot.processId,
    status: snapshot.status,
    nextSequence: snapshot.nextSequence,
    scopes,
    tokens: snapshot.tokens,
    waits: snapshot.waits,
    partsBytes: snapshot.partsBytes,
    compensations: snapshot.compensations,
    aliases: snapshot.aliases,
    replyTo: snapshot.replyTo,
    failure: snapshot.failure,
    trace: snapshot.trace,
  } satisfies Record<keyof StoredSnapshot, unknown>);
}

/** What is undefined is left out of the text. */
function inOrder(scope: Scope): Scope {
  const { id, parentId, elementId, ownerTokenId, variables, kind, index, called, complexGateways } = scope;
  const ordered = { id, parentId, elementId, ownerTokenId, variables, kind, index, called, complexGateways };
  return ordered satisfies Record<keyof Scope, unknown> as Scope;
}

/** Looks for large values that are not known only where the text of all others is large. */
function withoutLarge(scope: Scope, keeper: ValueKeeper): StoredScope {
  const known = idsOf(scope.variables, (value) => keeper.idOf(value));
  const others = blank(scope.variables, known);
  const isSmall =
    memorySize(others) < SURELY_LARGE_BYTES && stringifyWithValues(others).length < LARGE_VALUE_LENGTH;
  const found = isSmall ? [] : idsOf(others, (value) => keptIfLarge(value, keeper));
  if (known.length + found.length === 0) return inOrder(scope);
  const ids = new Map([...known, ...found]);
  const named = idsOf(scope.variables, (_, name) => ids.get(name) ?? null);
  return {
    ...inOrder({ ...scope, variables: blank(others, found) }),
    largeValues: Object.fromEntries(named),
  };
}

function keptIfLarge(value: Value, keeper: ValueKeeper): string | null {
  const text = stringifyWithValues(value);
  return text.length < LARGE_VALUE_LENGTH ? null : keeper.keep(value, text);
}

type NamedId = readonly [name: string, id: string];

function idsOf(variables: Context, idOf: (value: Value, name: string) => string | null): readonly NamedId[] {
  return Object.entries(variables).flatMap(([name, value]): NamedId[] => {
    const id = idOf(value, name);
    return id === null ? [] : [[name, id]];
  });
}

/** Null in the place of the named ones: where each stands among the others is kept. */
function blank(variables: Context, named: readonly NamedId[]): Context {
  if (named.length === 0) return variables;
  return { ...variables, ...Object.fromEntries(named.map(([name]) => [name, null])) };
}

/** @throws InvariantError when the text is not a snapshot that this version reads */
export function parseSnapshot(text: string): StoredSnapshot {
  const parsed = parseWithValues(text);
  if (!isSnapshot(parsed)) throw new InvariantError('the stored text is not a snapshot of format version 1');
  return parsed;
}

/** The ids of the large variables that the snapshot names, each once. */
export function valueIds({ scopes }: StoredSnapshot): ReadonlySet<string> {
  if (scopes.every(({ largeValues }) => largeValues === undefined)) return NO_VALUE_IDS;
  return new Set(scopes.flatMap(({ largeValues = {} }) => Object.values(largeValues)));
}

/** Puts the large variables back. @param find gives the value of an id, or throws */
export function restoreValues(stored: StoredSnapshot, find: (id: string) => Value): Snapshot {
  if (stored.scopes.every(({ largeValues }) => largeValues === undefined)) return stored;
  return { ...stored, scopes: stored.scopes.map((scope) => restoreScope(scope, find)) };
}

function restoreScope({ largeValues, ...scope }: StoredScope, find: (id: string) => Value): Scope {
  if (largeValues === undefined) return scope;
  const variables: Context = {
    ...scope.variables,
    ...Object.fromEntries(Object.entries(largeValues).map(([name, id]) => [name, find(id)])),
  };
  return { ...scope, variables };
}

/**
 * @param texts of the large variables that the snapshot names, by id
 * @throws InvariantError when the text is not a snapshot that this version reads, or when one of them is missing
 */
export function decodeSnapshot(text: string, texts: ReadonlyMap<string, string> = new Map()): Snapshot {
  return restoreValues(parseSnapshot(text), (id) => decodeLargeValue(texts.get(id), id));
}

/** @throws InvariantError when there is no text */
export function decodeLargeValue(text: string | undefined, id: string): Value {
  if (text === undefined) throw new InvariantError(`the large value ${id} is not stored`);
  return parseWithValues(text) as Value;
}

export function encodePart(part: Part): string {
  return stringifyWithValues(part);
}

/** @throws InvariantError when the text is not a part */
export function decodePart(text: string): Part {
  const parsed = parseWithValues(text);
  if (!isPart(parsed)) throw new InvariantError('the stored text is not a part of a snapshot');
  return parsed;
}

/** Only what tells our own text from any other: the store gives back what was written. */
function isSnapshot(parsed: unknown): parsed is StoredSnapshot {
  return (
    typeof parsed === 'object' &&
    parsed !== null &&
    'formatVersion' in parsed &&
    parsed.formatVersion === 1 &&
    'scopes' in parsed &&
    Array.isArray(parsed.scopes)
  );
}

function isPart(parsed: unknown): parsed is Part {
  return (
    typeof parsed === 'object' &&
    parsed !== null &&
    'ownerTokenId' in parsed &&
    'scopes' in parsed &&
    Array.isArray(parsed.scopes)
  );
}
