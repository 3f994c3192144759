/**
 * Derives the places from which stable keys are made. A place is a hash of where something happens in an instance.
 *
 * K1 The order of answers changes no place. A visit to an element has the place of its scope, its path, the element's id, and its
 *    number among the visits with those three. A scope takes its place from the visit that opens it, a loop's run also from its
 *    item (item-ids.ts) or else its index, and a compensation handler from the visit that it undoes.
 * K2 No place is given twice. Visits are counted under the id that the element had then, so neither a move nor a migration
 *    resets a count. Each further use of one visit, such as an operator's retry, hashes the place before it.
 * K3 Tokens that can pass the same elements of one scope side by side are on different paths. A path begins at a non-interrupting
 *    boundary event, at a split whose branches merge without a join, and at a branch that a cycle leaves behind.
 * K4 A scope that began without `stable-keys` gets its place on first use: after a migration, or when it calls a package with the key.
 * K5 A scope that release 0.7.0 stored has no counts of its throws. It therefore begins a new series for the throws that can repeat,
 *    so that after a restore no round takes the place of another. The series is named by the time of the last stored turn.
 *    Nothing in the snapshot would do, because a backup from another round can hold the same state.
 * K6 Releases up to 0.8.0 placed each run of a loop by its index. An instance that they began goes on that way until it is migrated,
 *    because it may come from a backup, and its later loops may have issued those keys already.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { sha256 } from '../../../base/sha256.ts';
import type { FlowNode, ProcessDefinition, SequenceFlow } from '../../../definitions/model/model.ts';
import { isRepeatable, overlappingBranchesOf } from '../../../definitions/model/paths.ts';
import { visitKey, type LiveScope, type LiveState, type LiveToken } from '../state/live-state.ts';
import type { Scope, VisitCount } from '../state/snapshot.ts';
import { PLACE_LENGTH } from './public-key.ts';

/** The purposes are hashed, so renaming one would change the keys of running instances. */
type Purpose = 'call' | 'send' | 'canceling' | 'scope' | 'loop' | 'path' | 'undo';

/** Units of the turn's budget for each branch that gets a path of its own (K3). Hashing its place takes over 10 µs. */
const PATH_UNITS = 600;

/** A scope keeps its series as a count on this path. No token has the path (K5). */
const SERIES_PATH = 'series';
/** A part may be loaded many turns later, so the scope of its loop keeps a series for it. `items` is the mark of K6. */
type SeriesUse = 'own' | 'parts' | 'items';

/** A package's `stable-keys` also holds for the processes that it calls. */
export function hasStableKeys(from: LiveScope): boolean {
  for (let scope: LiveScope | null = from; scope !== null; scope = scope.parent)
    if (scope.graph.rules.hasStableKeys) return true;
  return false;
}

/** Marks an instance that starts or is migrated, if it can have loops with stable keys (K6). */
export function beginKeysByItem(root: LiveScope): void {
  const { loops, calls } = usesOf(root.graph.process);
  if (calls || (loops && hasStableKeys(root))) setSeries(root, ['items'], 0);
}

/** Whether a loop that begins in the scope places its runs by their items. Without `stable-keys`, its calls may need that (K4). */
export function hasKeysByItem(root: LiveScope, scope: LiveScope): boolean {
  return seriesOf(root, 'items') !== undefined && (hasStableKeys(scope) || usesOf(scope.graph.process).calls);
}

/** Returns an unused place for something that the token does at its element. */
export function nextPlace(token: LiveToken, purpose: Purpose): string {
  token.place = hashOf(token.place ?? countVisit(token), purpose);
  return token.place;
}

/** Returns the property that gives a compensation record the place of its handler, or null without `stable-keys`. */
export function undoPlace(token: LiveToken): { readonly place: string } | null {
  return hasStableKeys(token.scope) ? { place: nextPlace(token, 'undo') } : null;
}

/**
 * Returns the property that gives a thrown signal its place, or null without `stable-keys`. Throws are counted apart from the
 * element's visits, so that its other keys do not depend on whether a stored scope has counted its throws (K5).
 */
export function signalPlace({ scope, path, elementId }: LiveToken): { readonly place: string } | null {
  if (!hasStableKeys(scope)) return null;
  const { graph } = scope;
  const series = isRepeatable(graph.process, graph.node(elementId)) ? (seriesOf(scope, 'own') ?? 0) : 0;
  return { place: hashOf(countVisit({ scope, path, elementId: `${elementId} signal` }), `signal ${series}`) };
}

/**
 * Gives each scope that was just loaded a series, if it has none (K5). A scope that begins in this turn has the series 0.
 * @param lastTurnAtMs is undefined only if this replica made that turn
 */
export function beginSeries({ scopes, parts }: LiveState, lastTurnAtMs: number | undefined): void {
  // A scope comes after those around it.
  for (const scope of scopes.values()) {
    const uses = missingSeries(scope);
    if (uses.length === 0) continue;
    const around = scope.partId === null ? undefined : parts.get(scope.partId)?.owner.scope;
    setSeries(scope, uses, (around ? seriesOf(around, 'parts') : lastTurnAtMs) ?? 0);
  }
}

function seriesOf({ visits }: LiveScope, use: SeriesUse): number | undefined {
  return visits?.get(visitKey(SERIES_PATH, use))?.[2];
}

function setSeries(scope: LiveScope, uses: readonly SeriesUse[], series: number): void {
  for (const use of uses)
    (scope.visits ??= new Map<string, VisitCount>()).set(visitKey(SERIES_PATH, use), [
      SERIES_PATH,
      use,
      series,
    ]);
}

type Uses = Readonly<Record<'throws' | 'calls' | 'loops', boolean>>;

const knownUses = new WeakMap<ProcessDefinition, Uses>();

function usesOf(process: ProcessDefinition): Uses {
  return getOrAdd(knownUses, process, () => {
    const nodes = [...process.nodes.values()];
    return {
      throws: nodes.some(throwsSignal),
      calls: nodes.some(({ kind }) => kind === 'callActivity'),
      loops: nodes.some(loopsOverList),
    };
  });
}

/** A throw that cannot repeat counts too, because a migration may put it into a cycle. */
function missingSeries(scope: LiveScope): readonly SeriesUse[] {
  const { throws, calls } = usesOf(scope.graph.process);
  if (!throws && !calls) return [];
  const isStable = hasStableKeys(scope);
  const uses: SeriesUse[] = throws && isStable ? ['own'] : [];
  // Only a part that may have undo steps can call another package, which may have stable keys (semantics/parts.ts).
  for (const { loop } of scope.tokens)
    if (loop?.isParted === true && (isStable || (calls && loop.hasUndoInParts))) uses.push('parts');
  return [...new Set(uses)].filter((use) => seriesOf(scope, use) === undefined);
}

function loopsOverList(node: FlowNode): boolean {
  return 'loop' in node && node.loop?.kind === 'multiInstance' && node.loop.collection !== null;
}

function throwsSignal(node: FlowNode): boolean {
  const isThrow = node.kind === 'intermediateThrowEvent' || node.kind === 'endEvent';
  return isThrow && node.results.some(({ kind }) => kind === 'signal');
}

/** Returns the scope's place, and gives it one if it has none. */
export function placeScope(scope: LiveScope): string {
  const { owner, index } = scope;
  if (scope.place !== null) return scope.place;
  if (owner === null) return String(scope.id);
  scope.place =
    owner.loop === null || index === undefined
      ? nextPlace(owner, 'scope')
      : hashOf((owner.loop.place ??= nextPlace(owner, 'loop')), owner.loop.itemIds?.[index] ?? index);
  return scope.place;
}

/** Returns the paths of the branches that leave the token's element, by their flows. The others stay on the token's path (K3). */
export function pathsOfSplit(
  token: LiveToken,
  flows: readonly SequenceFlow[],
): ReadonlyMap<SequenceFlow, string> | null {
  const { scope, elementId } = token;
  if (flows.length < 2 || !hasStableKeys(scope)) return null;
  const firstIds = overlappingBranchesOf(scope.graph.process, scope.graph.node(elementId));
  if (firstIds.size === 0) return null;
  const place = nextPlace(token, 'path');
  const overlapping = flows.filter(({ targetId }) => firstIds.has(targetId));
  scope.writes.copyUnits += overlapping.length * PATH_UNITS;
  return new Map(overlapping.map((flow) => [flow, hashOf(place, flow.id)]));
}

/** Places a run of a non-interrupting handler by the visit that has escalated, because several can do so in any order. */
export function placeEscalation(thrower: LiveToken, handler: LiveToken): void {
  const { scope, elementId } = handler;
  if (!hasStableKeys(scope)) return;
  const event = scope.graph.node(elementId);
  if (event.kind === 'boundaryEvent' && !event.isInterrupting) handler.path = nextPlace(thrower, 'path');
  if (event.kind === 'startEvent' && !event.isInterrupting) scope.place = nextPlace(thrower, 'scope');
}

/** The token that leaves a join gets the same path, whichever token came last. */
export function joinPaths(heir: LiveToken | null, { scope, path }: LiveToken): void {
  if (heir?.scope === scope && path < heir.path) heir.path = path;
}

/** Adds a scope's place and counts to its stored form. A path without a token never comes back, so its counts are dropped. */
export function withPlaces(stored: Scope, scope: LiveScope): Scope {
  const { place, tokens } = scope;
  const missing = missingSeries(scope);
  setSeries(scope, missing, 0);
  const { visits } = scope;
  const placed = place === null ? stored : { place, ...stored };
  if (visits === null) return placed;
  const paths = new Set(['', SERIES_PATH, ...[...tokens].map(({ path }) => path)]);
  return { visits: [...visits.values()].filter(([path]) => paths.has(path)), ...placed };
}

function countVisit({ scope, path, elementId }: Pick<LiveToken, 'scope' | 'path' | 'elementId'>): string {
  const visits = (scope.visits ??= new Map<string, VisitCount>());
  const key = visitKey(path, elementId);
  const count = (visits.get(key)?.[2] ?? 0) + 1;
  visits.set(key, [path, elementId, count]);
  return JSON.stringify([placeScope(scope), path, elementId, count]);
}

/** The hash has 82 bits. It is in lower case, because some services compare keys without regard to case. */
function hashOf(outer: string, inner: string | number): string {
  const digest = sha256(`${outer} ${inner}`).toString('hex', 0, 16);
  return BigInt(`0x${digest}`).toString(36).padStart(PLACE_LENGTH, '0').slice(-PLACE_LENGTH);
}
