/**
 * Serialises snapshots and their parts for the database, and parses them again.
 *
 * C1 `decodeSnapshot(encodeSnapshot(s))` deep-equals `s` without its parts, and
 *    `decodePart(encodePart(p, s), s)` deep-equals `p`, the types of variables included.
 * C2 Equal snapshots have equal text: properties are written in the order of `Snapshot`.
 * C3 A later version of the format is refused with SUTRA.CODEC.FORMAT_UNKNOWN, never guessed at. A part without a
 *    `formatVersion` is of version 1.
 * C4 With a `ValueKeeper`, the text of a snapshot does not grow with its large variables and its long lists: it
 *    names them, and `restoreValues` puts them back.
 */
import { InvariantError } from '../../../base/invariant-error.ts';
import { memorySize } from '../../../definitions/data/values/memory-size.ts';
import {
  encodeValue,
  formatUnknown,
  parseWithValues,
  stringifyWithValues,
} from '../../../definitions/data/values/value-codec.ts';
import type { Context, Value } from '../../../definitions/data/values/value.ts';
import { withoutSharedInputs, withSharedInputs } from '../calls/shared-inputs.ts';
import { replaceLongLists } from './long-lists.ts';
import { isPage } from './snapshot-pages.ts';
import type { Part, Scope, Snapshot } from './snapshot.ts';
import { storageSizes } from './storage-sizes.ts';

const NO_VALUE_IDS: ReadonlySet<string> = new Set();

/** Stores the large variables of a snapshot separately from the snapshot itself. */
export interface ValueKeeper {
  /** Returns the id of a large value that is already stored, or null. */
  idOf(value: Value): string | null;
  /** Stores a large value and returns its id. Values with the same serialised text get the same id. */
  keep(value: Value, text: string): string;
}

/** A snapshot as it is stored: each large variable is null, and its scope lists the id of its value. An id stands for a long list. */
export interface StoredSnapshot extends Omit<Snapshot, 'scopes' | 'parts'> {
  readonly scopes: readonly StoredScope[];
}

interface StoredScope extends Scope {
  /** The ids of large variables by name. */
  readonly largeValues?: Readonly<Record<string, string>>;
}

/**
 * Serialises a snapshot without its parts, which are stored separately.
 * Without a `keeper`, large variables and long lists are written inline.
 */
export function encodeSnapshot(snapshot: Snapshot, keeper: ValueKeeper | null = null): string {
  const { scopes } = snapshot;
  if (keeper === null) return serialize(snapshot, scopes.map(inOrder));
  return serialize(
    replaceLongLists(snapshot, (list) => idIfLarge(list as Value, keeper) ?? list),
    scopes.map((scope) => withoutLarge(scope, keeper)),
  );
}

function serialize(snapshot: Snapshot, scopes: readonly StoredScope[]): string {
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
    undoValues: snapshot.undoValues,
    overwrites: snapshot.overwrites,
    dropped: snapshot.dropped,
    knowsDrops: snapshot.knowsDrops,
    interruptedCalls: snapshot.interruptedCalls,
    callsInDoubt: snapshot.callsInDoubt,
    undoDeploymentIds: snapshot.undoDeploymentIds,
    revisions: snapshot.revisions,
    agenda: snapshot.agenda,
    aliases: snapshot.aliases,
    mailbox: snapshot.mailbox,
    replyTo: snapshot.replyTo,
    tracksRequests: snapshot.tracksRequests,
    isCancelling: snapshot.isCancelling,
    failure: snapshot.failure,
    pause: snapshot.pause,
    deadlineIds: snapshot.deadlineIds,
    marks: snapshot.marks,
    quotedValues: snapshot.quotedValues,
    formerNames: snapshot.formerNames,
    trace: snapshot.trace,
    ends: snapshot.ends,
  } satisfies Record<keyof StoredSnapshot, unknown>);
}

/** Puts a scope's properties in a fixed order, so that equal snapshots serialise identically. Undefined ones are not written. */
function inOrder(scope: Scope): Scope {
  const { id, parentId, elementId, ownerTokenId, variables, kind, index, called, complexGateways, routes } =
    scope;
  const ordered = {
    id,
    parentId,
    elementId,
    ownerTokenId,
    variables,
    kind,
    index,
    called,
    complexGateways,
    routes,
    place: scope.place,
    visits: scope.visits,
  };
  return ordered satisfies Record<keyof Scope, unknown> as Scope;
}

/** Moves a scope's large variables to the keeper. Each is replaced by null, which preserves the order of the variables. */
function withoutLarge(scope: Scope, keeper: ValueKeeper): StoredScope {
  if (memorySize(scope.variables) < storageSizes.largeValueLength) return inOrder(scope);
  const named = Object.entries(scope.variables).flatMap(([name, value]): [string, string][] => {
    const id = idIfLarge(value, keeper);
    return id === null ? [] : [[name, id]];
  });
  if (named.length === 0) return inOrder(scope);
  const variables = { ...scope.variables, ...Object.fromEntries(named.map(([name]) => [name, null])) };
  return { ...inOrder({ ...scope, variables }), largeValues: Object.fromEntries(named) };
}

/** Stores a large value and returns its id, or null if it is small. The cheap memory size is checked before anything is serialised. */
function idIfLarge(value: Value, keeper: ValueKeeper): string | null {
  if (memorySize(value) < storageSizes.largeValueLength) return null;
  const id = keeper.idOf(value);
  if (id !== null) return id;
  const text = encodeValue(value);
  return text.length < storageSizes.largeValueLength ? null : keeper.keep(value, text);
}

/** @throws InvariantError when the text is not a snapshot that this version reads */
export function parseSnapshot(text: string): StoredSnapshot {
  const parsed = parseKnown(text);
  if (!isSnapshot(parsed)) throw new InvariantError('the stored text is not a snapshot of format version 1');
  return parsed;
}

function namesValues({ scopes }: StoredSnapshot): boolean {
  return scopes.some(({ largeValues }) => largeValues !== undefined);
}

/** The ids of the large values that the snapshot names, each once. */
export function valueIds(stored: StoredSnapshot): ReadonlySet<string> {
  const lists: unknown[] = [];
  replaceLongLists(stored, (list) => lists.push(list));
  if (lists.length === 0 && !namesValues(stored)) return NO_VALUE_IDS;
  return new Set([
    ...stored.scopes.flatMap(({ largeValues = {} }) => Object.values(largeValues)),
    ...lists.filter((list) => typeof list === 'string'),
  ]);
}

/** Puts the large values back. @param find gives the value of an id, or throws */
export function restoreValues(stored: StoredSnapshot, find: (id: string) => Value): Snapshot {
  const withLists = replaceLongLists(stored, (list) => (typeof list === 'string' ? find(list) : list));
  if (!namesValues(stored)) return withLists;
  return { ...withLists, scopes: stored.scopes.map((scope) => restoreScope(scope, find)) };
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
 * Parses a snapshot. `texts` holds its serialised large variables, by id.
 * @throws InvariantError if this version cannot read the snapshot, or a large variable is missing
 */
export function decodeSnapshot(text: string, texts: ReadonlyMap<string, string> = new Map()): Snapshot {
  return restoreValues(parseSnapshot(text), (id) => decodeLargeValue(texts.get(id), id));
}

/** Parses a stored large value. A page of a snapshot stays the text that it is. @throws InvariantError if it is missing */
export function decodeLargeValue(text: string | undefined, id: string): Value {
  if (text === undefined) throw new InvariantError(`the large value ${id} is not stored`);
  return isPage(text) ? text : (parseWithValues(text) as Value);
}

/** @param snapshot the part refers to its shared inputs. Without it, they are written inline. */
export function encodePart(part: Part, snapshot: Snapshot | null): string {
  return stringifyWithValues(withoutSharedInputs(part, snapshot));
}

/**
 * @param snapshot gives the shared inputs. Without it, they are null.
 * @throws InvariantError when the text is not a part
 */
export function decodePart(text: string, snapshot: Snapshot | null): Part {
  const parsed = parseKnown(text);
  if (!isPart(parsed)) throw new InvariantError('the stored text is not a part of a snapshot');
  return withSharedInputs(parsed, snapshot);
}

function parseKnown(text: string): unknown {
  const parsed = parseWithValues(text);
  const version =
    typeof parsed === 'object' && parsed !== null && 'formatVersion' in parsed ? parsed.formatVersion : 1;
  if (typeof version === 'number' && version > 1)
    throw formatUnknown(`an instance in snapshot format ${version}`);
  return parsed;
}

/** Checks only the outline of a snapshot. That is enough, because the database returns exactly the text that the engine wrote. */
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
