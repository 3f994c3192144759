/**
 * Defines the mutable forms of scopes, tokens and parts, and converts them from and to a snapshot.
 *
 * - Nothing of the snapshot is ever changed: scopes and tokens are copies; waits and variable contexts
 *   are shared, and replaced instead of written to.
 * - Loading keeps the snapshot's order, and so does storing: equal states give equal bytes, whichever
 *   parts were loaded.
 */
import { InvariantError } from '../../../base/invariant-error.ts';
import { ownProperty, type Context, type Value } from '../../../definitions/data/values/value.ts';
import type { InstanceMarks } from '../secrets/instance-marks.ts';
import type { TimerInputs } from '../timers/timer-inputs.ts';
import type { Graph } from './graph.ts';
import { withChunk } from './long-lists.ts';
import { hasUndoWork, Overwrites } from './overwrites.ts';
import type {
  CaughtError,
  CompensationGroup,
  CompensationRecord,
  DroppedUndo,
  Ending,
  LoopState,
  Part,
  Scope,
  Snapshot,
  Token,
  VisitCount,
  Wait,
} from './snapshot.ts';
import type { InboundMessage } from './stimulus.ts';
import { storageSizes } from './storage-sizes.ts';

/** A phase is the next thing that a token has to do at its flow node. */
export type Phase = 'entering' | 'completing' | 'leaving';

export interface LiveScope {
  readonly id: number;
  parent: LiveScope | null;
  readonly elementId: string;
  readonly kind: Scope['kind'];
  readonly index: number | undefined;
  called: Scope['called'];
  /** The id of the called instance that contains the scope (called-instance.ts), or 0 for the root instance. */
  readonly callId: number;
  /** This is the graph of the process that runs in the scope. */
  readonly graph: Graph;
  readonly deploymentId: string;
  /** The id of the part that stores the scope, or null if the snapshot stores it. */
  partId: number | null;
  /** The token that waits for this scope to end, or null for the root scope. */
  owner: LiveToken | null;
  variables: Context;
  /** If this is false, `variables` is shared with a snapshot or an effect and must be copied before a write. */
  areVariablesOwned: boolean;
  /** Tracks the variable writes of the whole turn. All scopes share this object. */
  readonly writes: Writes;
  readonly tokens: Set<LiveToken>;
  /** The waits for the start events of the scope's event sub-processes. */
  waits: Wait[];
  /** The tokens that wait at joins, by join id and then flow id, oldest first. It is created on first use and has no empty entry. */
  joining: Map<string, Map<string, LiveToken[]>> | null;
  /** Maps each complex gateway that waits to be reset to the flows whose tokens it consumed. It is created on first use. */
  complexGateways: Map<string, ReadonlySet<string>> | null;
  /** For route coverage, a process's scope counts how many flows of each route it has taken. */
  routes: Map<string, number> | null;
  /** Only the root has this set, once the instance is cancelled with compensation (cancel.ts). */
  isCancelling: boolean;
  place: string | null;
  visits: Map<string, VisitCount> | null;
}

export interface LiveToken {
  id: number;
  readonly scope: LiveScope;
  elementId: string;
  /** In addition to the stored states, a token can be queued (`ready`), executing its node (`running`) or removed (`gone`). */
  state: Token['state'] | 'ready' | 'running' | 'gone';
  /** A `ready` token does this phase next, and a `failed` one resumes with it. */
  phase: Phase;
  arrivedByFlowId: string | null;
  waits: Wait[];
  /** The set is made on first use, because most tokens have no child scope and wide activities have many tokens. */
  childScopes: Set<LiveScope> | null;
  loop: LiveLoop | null;
  compensating: LiveCompensation | null;
  /** The message whose `header` and `event` the expressions of the token's present node may name. */
  message: InboundMessage | null;
  /** The idempotency key of the call that the message has answered, or that has timed out. */
  callKey: string | null;
  /** The payload that only the output mappings of the token's event see (data/ordered-mappings.ts). */
  heldPayload: Context | null;
  chosenFlowIds: readonly string[] | null;
  ending: Ending | null;
  requests: readonly string[] | null;
  caught: readonly CaughtError[] | null;
  dropped: readonly DroppedUndo[] | null;
  place: string | null;
  /** The scope's main path is the empty string. */
  path: string;
}

export interface Writes {
  count: number;
  /** Units of the turn's budget for copies of contexts, and for new paths. */
  copyUnits: number;
  /** The changes for which conditions have still to be evaluated. Only depth-first processes with conditional events note them. */
  changes: VariableChange[] | null;
  /** The same under `checksConditionsAtEachUpdate`, which notes only new values of the variables that conditions read. */
  updates: VariableChange[] | null;
  /** This is null until the turn changes a variable that a timer follows. */
  timerInputs: TimerInputs | null;
  /** This is null unless the instance keeps earlier values for undo steps. */
  overwrites: Overwrites | null;
  /** This is null until the instance meets a secret. */
  marks: InstanceMarks | null;
}

export interface VariableChange {
  readonly scope: LiveScope;
  readonly name: string;
  readonly kind: 'create' | 'update';
}

export interface LiveLoop {
  total: number | null;
  started: number;
  active: number;
  completed: number;
  items: readonly Value[] | null;
  /** The index in `items` of the next run's item. An index avoids copying the rest of the list for each run. */
  nextItem: number;
  itemIds: readonly string[] | null;
  /** The outputs of finished runs, by run index. It is null if the loop collects none, or if the runs' parts keep them. */
  outputs: Map<number, Value> | null;
  /** The outputs that earlier turns have taken out of `outputs`. */
  readonly earlierOutputs: NonNullable<LoopState['earlierOutputs']>;
  isParted: boolean;
  hasUndoInParts: boolean;
  sharedInputs: readonly Value[];
  place: string | null;
}

export interface LiveCompensation {
  /** The groups of compensation handlers that have yet to run. The last group runs next. */
  readonly groups: CompensationGroup[];
  /** An interruption in this turn has put these records back, before their handlers could start. */
  returned?: readonly DueHandler[];
  readonly isTerminating?: boolean | undefined;
  readonly isBesideFlow?: boolean | undefined;
  readonly isDetached: boolean;
}

/** A record whose handler has yet to start, with the process of that handler, which may be a called one. */
export interface DueHandler {
  readonly record: CompensationRecord;
  readonly graph: Graph;
}

export interface LivePart {
  readonly id: number;
  readonly owner: LiveToken;
  readonly index: number;
  output: Value | undefined;
}

export interface LiveState {
  readonly tokens: Map<number, LiveToken>;
  readonly scopes: Map<number, LiveScope>;
  readonly waits: Map<number, Wait>;
  readonly parts: Map<number, LivePart>;
}

/** Names the process that runs in a scope and in the scopes inside it. */
export interface DeployedGraph {
  readonly graph: Graph;
  readonly deploymentId: string;
}

type ScopeSeed = Pick<
  LiveScope,
  'id' | 'parent' | 'elementId' | 'owner' | 'variables' | 'writes' | 'partId'
> &
  Pick<LiveScope, 'kind' | 'index' | 'called'> &
  DeployedGraph;

export function liveScope(scope: ScopeSeed): LiveScope {
  // The properties are listed one by one, because this is the hottest path and a spread costs several times as much.
  const { id, parent, elementId, kind, index, called, graph, deploymentId, partId, owner, variables } = scope;
  return {
    id,
    parent,
    elementId,
    kind,
    index,
    called,
    callId: called?.isInstance === true ? id : (parent?.callId ?? 0),
    graph,
    deploymentId,
    partId,
    owner,
    variables,
    areVariablesOwned: false,
    writes: scope.writes,
    tokens: new Set<LiveToken>(),
    waits: [],
    joining: null,
    complexGateways: null,
    routes: null,
    isCancelling: false,
    place: null,
    visits: null,
  };
}

export function liveToken(
  token: Pick<LiveToken, 'id' | 'scope' | 'elementId' | 'state' | 'phase' | 'arrivedByFlowId'>,
): LiveToken {
  const { id, scope, elementId, state, phase, arrivedByFlowId } = token;
  return {
    id,
    scope,
    elementId,
    state,
    phase,
    arrivedByFlowId,
    waits: [],
    childScopes: null,
    loop: null,
    compensating: null,
    message: null,
    callKey: null,
    heldPayload: null,
    chosenFlowIds: null,
    ending: null,
    requests: scope.owner?.requests ?? null,
    caught: null,
    dropped: null,
    place: null,
    path: '',
  };
}

/** Whether the token executes one run of an activity that loops or has local data, rather than the activity as a whole. */
export function isRun(token: LiveToken): boolean {
  return token.scope.kind === 'frame' && token.scope.elementId === token.elementId;
}

/** Returns the innermost scope with the local variables of the token's activity. A loop has none as a whole. */
export function insideOf(token: LiveToken): LiveScope {
  const [scope] = token.loop === null ? (token.childScopes ?? []) : [];
  if (scope === undefined || (scope.kind !== undefined && scope.kind !== 'frame')) return token.scope;
  const [run] = scope.kind === 'frame' ? scope.tokens : [];
  return run === undefined ? scope : insideOf(run);
}

/** Whether the scope is that of a sub-process or called flow that has ended, and is open again for its compensation handlers. */
export function isReopened({ kind, owner, tokens }: LiveScope): boolean {
  return kind === 'restored' || (kind === 'called' && tokens.size === 0 && Boolean(owner?.compensating));
}

/** Whether the scope is the outer one, or inside it. */
export function isWithin(scope: LiveScope, outer: LiveScope): boolean {
  for (let inner: LiveScope | null = scope; inner !== null; inner = inner.parent)
    if (inner === outer) return true;
  return false;
}

/** Whether the token is the outer one, or inside its activity. */
export function isInside(token: LiveToken, outer: LiveToken): boolean {
  for (let inner: LiveToken | null = token; inner !== null; inner = inner.scope.owner) {
    if (inner === outer) return true;
  }
  return false;
}

/** Whether the token has been removed. Check it again after any call that may interrupt the token. */
export function isGone(token: LiveToken): boolean {
  return token.state === 'gone';
}

/** Notes that the token has arrived at the join at which it stands. */
export function addJoining(token: LiveToken): void {
  const joining = (token.scope.joining ??= new Map<string, Map<string, LiveToken[]>>());
  if (token.arrivedByFlowId === null) {
    throw new InvariantError(`token ${token.id} came to the join ${token.elementId} over no sequence flow`);
  }
  let byFlow = joining.get(token.elementId);
  if (byFlow === undefined) joining.set(token.elementId, (byFlow = new Map<string, LiveToken[]>()));
  const waiting = byFlow.get(token.arrivedByFlowId);
  if (waiting === undefined) byFlow.set(token.arrivedByFlowId, [token]);
  else waiting.push(token);
}

/** Removes the token from the list of tokens that wait at its join. */
export function removeJoining(token: LiveToken): void {
  const { joining } = token.scope;
  for (const [joinId, byFlow] of joining ?? []) {
    for (const [flowId, waiting] of byFlow) {
      const others = waiting.filter((other) => other !== token);
      if (others.length === 0) byFlow.delete(flowId);
      else byFlow.set(flowId, others);
    }
    if (byFlow.size === 0) joining?.delete(joinId);
  }
}

export function addChild(owner: LiveToken, scope: LiveScope): void {
  (owner.childScopes ??= new Set<LiveScope>()).add(scope);
}

/** Records that a complex gateway has fired with the tokens of `flowIds`, and waits to be reset. */
export function markWaitingForReset(scope: LiveScope, gatewayId: string, flowIds: ReadonlySet<string>): void {
  (scope.complexGateways ??= new Map<string, ReadonlySet<string>>()).set(gatewayId, flowIds);
}

// --- from the snapshot ---------------------------------------------------------------------------

/** Builds the mutable state from a snapshot and its loaded parts. The callback finds the process that runs in a called scope. */
export function loadState(
  snapshot: Snapshot,
  root: DeployedGraph,
  graphOfCalled: (called: NonNullable<Scope['called']>) => DeployedGraph,
): LiveState {
  const state: LiveState = { tokens: new Map(), scopes: new Map(), waits: new Map(), parts: new Map() };
  const writes: Writes = {
    count: 0,
    copyUnits: 0,
    changes: null,
    updates: null,
    timerInputs: null,
    overwrites: null,
    marks: null,
  };
  const load = (
    { scopes, tokens, waits }: Omit<Part, 'id' | 'ownerTokenId' | 'index'>,
    partId: number | null,
  ): void => {
    for (const scope of scopes) loadScope(state, scope, { root, graphOfCalled, writes, partId });
    for (const stored of tokens) loadToken(state, stored);
    for (const { id, ownerTokenId } of scopes) if (ownerTokenId !== null) attach(state, id, ownerTokenId);
    for (const wait of waits) {
      state.waits.set(wait.id, wait);
      holderOf(state, wait).waits.push(wait);
    }
  };
  load(snapshot, null);
  for (const part of snapshot.parts ?? []) {
    const { id, index, output } = part;
    load(part, id);
    state.parts.set(id, {
      id,
      owner: found(state.tokens.get(part.ownerTokenId), 'token', part.ownerTokenId),
      index,
      output,
    });
  }
  if (hasUndoWork(snapshot) && (snapshot.overwrites !== undefined || keepsEarlierValues(state)))
    writes.overwrites = new Overwrites(snapshot);
  return state;
}

function keepsEarlierValues({ scopes }: LiveState): boolean {
  return [...scopes.values()].some(({ graph }) => graph.undoVariables.snapshots.size > 0);
}

interface Loading {
  readonly root: DeployedGraph;
  readonly graphOfCalled: (called: NonNullable<Scope['called']>) => DeployedGraph;
  readonly writes: Writes;
  readonly partId: number | null;
}

function loadScope(state: LiveState, stored: Scope, { root, graphOfCalled, writes, partId }: Loading): void {
  const { id, parentId, elementId, kind, index, called, variables } = stored;
  const parent = parentId === null ? null : found(state.scopes.get(parentId), 'scope', parentId);
  const { graph, deploymentId } = called === undefined ? (parent ?? root) : graphOfCalled(called);
  const scope = liveScope({
    id,
    parent,
    elementId,
    kind,
    index,
    called,
    graph,
    deploymentId,
    partId,
    owner: null,
    variables,
    writes,
  });
  state.scopes.set(id, scope);
  scope.place = stored.place ?? null;
  scope.visits = stored.visits
    ? new Map(stored.visits.map((visit) => [visitKey(visit[0], visit[1]), visit]))
    : null;
  if (stored.routes !== undefined) scope.routes = new Map(Object.entries(stored.routes));
  if (stored.complexGateways === undefined) return;
  for (const [gatewayId, flowIds] of Object.entries(stored.complexGateways)) {
    markWaitingForReset(scope, gatewayId, new Set(flowIds));
  }
}

/** Links a scope to the token that owns it. This follows loading, since a restored scope's owner need not be in an outer scope. */
function attach(state: LiveState, scopeId: number, ownerTokenId: number): void {
  const scope = found(state.scopes.get(scopeId), 'scope', scopeId);
  scope.owner = found(state.tokens.get(ownerTokenId), 'token', ownerTokenId);
  addChild(scope.owner, scope);
}

function loadToken(state: LiveState, stored: Token): void {
  const token = liveToken({
    id: stored.id,
    scope: found(state.scopes.get(stored.scopeId), 'scope', stored.scopeId),
    elementId: stored.elementId,
    state: stored.state,
    phase: stored.failedIn ?? 'entering',
    arrivedByFlowId: stored.arrivedByFlowId,
  });
  token.message = stored.message ?? null;
  token.callKey = stored.callKey ?? null;
  token.chosenFlowIds = stored.chosenFlowIds ?? null;
  token.ending = stored.ending ?? null;
  token.requests = stored.requests ?? null;
  token.caught = stored.caught ?? null;
  token.dropped = stored.dropped ?? null;
  token.place = stored.place ?? null;
  token.path = stored.path ?? '';
  if (stored.loop !== undefined) token.loop = liveLoop(stored.loop);
  if (stored.compensating !== undefined) {
    const { groups, isDetached } = stored.compensating;
    token.compensating = { ...stored.compensating, groups: [...groups], isDetached: isDetached === true };
  }
  state.tokens.set(token.id, token);
  token.scope.tokens.add(token);
  if (token.state === 'joining') addJoining(token);
}

function liveLoop(loop: LoopState): LiveLoop {
  const { total, started, active, completed, items, outputs, isParted } = loop;
  const { nextItem = 0, earlierOutputs = [] } = loop;
  const byRun = outputs && new Map(Object.entries(outputs).map(([run, value]) => [Number(run), value]));
  return {
    total,
    started,
    active,
    completed,
    items: items ?? null,
    nextItem,
    itemIds: loop.itemIds ?? null,
    outputs: byRun ?? null,
    earlierOutputs,
    isParted: isParted === true,
    hasUndoInParts: loop.hasUndoInParts === true,
    sharedInputs: loop.sharedInputs ?? [],
    place: loop.place ?? null,
  };
}

/** A wait belongs to a token, or to a scope if it would start an event sub-process there. */
export function holderOf(
  state: Pick<LiveState, 'tokens' | 'scopes'>,
  { id, tokenId, scopeId }: Wait,
): LiveToken | LiveScope {
  const holder = tokenId === null ? state.scopes.get(scopeId ?? -1) : state.tokens.get(tokenId);
  return found(holder, 'holder of wait', id);
}

function found<Item>(item: Item | undefined, what: string, id: number): Item {
  if (item === undefined) throw new InvariantError(`the snapshot has no ${what} ${id}`);
  return item;
}

// --- to the snapshot -----------------------------------------------------------------------------

export function storedToken(token: LiveToken): Token {
  const { id, elementId, state, arrivedByFlowId, loop, compensating, chosenFlowIds, ending } = token;
  if (state === 'ready' || state === 'running' || state === 'gone') {
    throw new InvariantError(`token ${id} at ${elementId} is still ${state}`);
  }
  const plain: Token = { id, scopeId: token.scope.id, elementId, state, arrivedByFlowId };
  let stored = token.requests === null ? plain : { requests: token.requests, ...plain };
  if (token.caught !== null) stored = { caught: token.caught, ...stored };
  if (token.dropped !== null) stored = { dropped: token.dropped, ...stored };
  if (token.place !== null) stored = { place: token.place, ...stored };
  if (token.callKey !== null && state === 'waiting' && token.phase === 'entering')
    stored = { callKey: token.callKey, ...stored };
  if (token.path !== '') stored = { path: token.path, ...stored };
  if (
    state !== 'failed' &&
    loop === null &&
    compensating === null &&
    chosenFlowIds === null &&
    ending === null
  )
    return stored;
  return {
    ...stored,
    ...(chosenFlowIds === null ? {} : { chosenFlowIds }),
    ...(ending === null ? {} : { ending }),
    ...(state === 'failed' ? storedFailure(token) : {}),
    ...(loop === null ? {} : { loop: storedLoop(loop, token.scope.partId !== null) }),
    ...(compensating === null
      ? {}
      : {
          compensating: {
            groups: compensating.groups,
            ...(compensating.isDetached ? { isDetached: true } : {}),
            ...(compensating.isTerminating === true ? { isTerminating: true } : {}),
            ...(compensating.isBesideFlow === true ? { isBesideFlow: true } : {}),
          },
        }),
  };
}

function storedFailure({ phase, message, callKey }: LiveToken): Partial<Token> {
  return { failedIn: phase, ...(message !== null && { message }), ...(callKey !== null && { callKey }) };
}

/** A part is written whole, so a loop inside one keeps only its remaining items, and no chunks. */
function storedLoop(loop: LiveLoop, isInPart: boolean): LoopState {
  const { total, started, active, completed, items, nextItem, isParted } = loop;
  return {
    total,
    started,
    active,
    completed,
    ...(items !== null && (isInPart ? { items: items.slice(nextItem) } : { items, nextItem })),
    ...(loop.itemIds !== null && { itemIds: loop.itemIds }),
    ...storedOutputs(loop, isInPart),
    ...(isParted ? { isParted: true } : {}),
    ...(loop.hasUndoInParts ? { hasUndoInParts: true } : {}),
    ...(loop.sharedInputs.length > 0 && { sharedInputs: loop.sharedInputs }),
    ...(loop.place !== null && { place: loop.place }),
  };
}

function storedOutputs({ outputs, earlierOutputs }: LiveLoop, isInPart: boolean): Partial<LoopState> {
  if (outputs === null) return {};
  if (isInPart) return { outputs: Object.fromEntries([...earlierOutputs.flat(), ...outputs]) };
  if (outputs.size < storageSizes.chunkLength)
    return { outputs: Object.fromEntries(outputs), earlierOutputs };
  return { outputs: {}, earlierOutputs: withChunk(earlierOutputs, [...outputs]) };
}

/** Converts a scope to its stored form. `transient` variables are left out, so they do not outlive the turn. */
export function storedScope(scope: LiveScope): Scope {
  const { id, elementId, parent, owner, kind, index, called, complexGateways, routes } = scope;
  const transient = parent === null || kind === 'called' ? scope.graph.transientVariables : [];
  let { variables } = scope;
  if (transient.some((name) => ownProperty(variables, name) !== undefined)) {
    variables = Object.fromEntries(Object.entries(variables).filter(([name]) => !transient.includes(name)));
  }
  const parentId = parent?.id ?? null;
  const ownerTokenId = owner?.id ?? null;
  if (called === undefined && complexGateways === null && routes === null) {
    if (kind === undefined) return { id, parentId, elementId, ownerTokenId, variables };
    if (index === undefined) return { id, parentId, elementId, ownerTokenId, variables, kind };
    return { id, parentId, elementId, ownerTokenId, variables, kind, index };
  }
  const resetting = [...(complexGateways ?? [])].map(
    ([gatewayId, flowIds]) => [gatewayId, [...flowIds]] as const,
  );
  return {
    id,
    parentId,
    elementId,
    ownerTokenId,
    variables,
    ...(kind === undefined ? {} : { kind }),
    ...(index === undefined ? {} : { index }),
    ...(called === undefined ? {} : { called }),
    ...(resetting.length === 0 ? {} : { complexGateways: Object.fromEntries(resetting) }),
    ...(routes === null ? {} : { routes: Object.fromEntries(routes) }),
  };
}

export function isSuspended(wait: Wait): boolean {
  return wait.kind === 'call' && wait.isSuspended === true;
}

export function isFlowWithInputs({ kind, graph }: LiveScope): boolean {
  return kind === 'called' && graph.process.inputs !== undefined;
}

export function hasReturned({ called }: LiveScope): boolean {
  return called?.hasReturned === true;
}

/** Whether the token only waits for the handlers of a flow that has returned (calls/returned-flows.ts). */
export function keepsReturnedFlow({ childScopes }: LiveToken): boolean {
  const child = childScopes?.values().next().value;
  return child !== undefined && hasReturned(child);
}

/** Returns the key of a count in a scope's `visits`. A path has no space. */
export function visitKey(path: VisitCount[0], elementId: string): string {
  return `${path} ${elementId}`;
}
