/**
 * The operator's view of an instance.
 *
 * S1 A hidden variable is named with its cause, but never shown. A hidden part of a larger value is replaced.
 * S2 Without its model, no variable of a scope is shown. A called process needs its own model and those of all its callers.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { heapLimits } from '../../../base/heap-limits.ts';
import type { Context } from '../../../definitions/data/values/value.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { repeatedInputs, repeatedSize } from '../../../engine/core/data/instance-size.ts';
import { publicKeyOf, withPublicKey } from '../../../engine/core/keys/public-key.ts';
import { shownName } from '../../../engine/core/secrets/event-names.ts';
import type { InstanceMarks } from '../../../engine/core/secrets/instance-marks.ts';
import { WITHHELD_TEXT } from '../../../engine/core/secrets/masking.ts';
import { marksOf, type ProcessOf } from '../../../engine/core/secrets/snapshot-marks.ts';
import { isUndoScope } from '../../../engine/core/state/interrupted-call-book.ts';
import {
  hasIncident,
  isUnsettled,
  type InterruptedCall,
} from '../../../engine/core/state/interrupted-call.ts';
import type {
  AliasValue,
  Scope,
  Snapshot,
  Token,
  Wait,
  WaitOf,
} from '../../../engine/core/state/snapshot.ts';
import type { CallWithIncident } from '../../../engine/store/instances/call-incidents.ts';
import type { FirstIncident } from '../../../engine/store/queries/incidents.ts';
import type { InstanceSummary } from '../../../engine/store/queries/instances.ts';
import { processesOfScopes, scopesIn, scopesOf } from './instance-scopes.ts';

export function summaryView(
  row: InstanceSummary,
  incidents: readonly FirstIncident[],
): Record<string, unknown> {
  const {
    failureCode,
    failureMessage,
    failureElement,
    activeElements,
    rerunOf,
    rerunAs,
    rerunFrom,
    pausedAt,
    ...rest
  } = row;
  const failure =
    failureCode === null ? null : { code: failureCode, message: failureMessage, elementId: failureElement };
  const elementIds = activeElements === null ? null : (activeElements.match(/[^ ]+/g) ?? []);
  const first = incidents.find(({ instanceId }) => instanceId === row.id);
  const incident = first ? { kind: first.kind, code: first.code, elementId: first.elementId } : null;
  const optional = Object.entries({ rerunOf, rerunAs, rerunFrom, pausedAt }).filter(
    ([, value]) => value !== null,
  );
  return { ...rest, elementIds, failure, incident, ...Object.fromEntries(optional) };
}

interface VariablesView {
  /** The variables are null if they are withheld (S2). */
  readonly variables: Context | null;
  readonly hiddenVariables: readonly string[];
  /** Maps each hidden variable to its cause. It is absent if the instance has no marks. */
  readonly hiddenBy?: Readonly<Record<string, string>>;
  /** There may be further variables, whose names came from this secret. */
  readonly unlistedBy?: string;
}

/** Its variables are the process's own. */
export interface SnapshotView extends VariablesView {
  readonly areVariablesWithheld: boolean;
  readonly tokens: readonly Record<string, unknown>[];
  readonly scopes: readonly ScopeView[];
  readonly waits: readonly Record<string, unknown>[];
  readonly interruptedCalls?: readonly Record<string, unknown>[];
}

interface ViewOptions {
  /** The view has the real variables. It still says which variables readers do not get. */
  readonly reveals?: boolean;
  /** The variables that are only named, by the id of their scope. */
  readonly omitted?: ReadonlyMap<number, readonly string[]>;
}

/** Builds the view of a snapshot and its loaded parts. */
export function snapshotView(
  snapshot: Snapshot,
  processOf: ProcessOf,
  { reveals = false, omitted }: ViewOptions = {},
): SnapshotView {
  const parts = snapshot.parts ?? [];
  const marks = marksOf(snapshot, processOf);
  const processAt = processesOfScopes(snapshot, processOf);
  const variablesAt = (scope: Scope): VariablesView => {
    const view = variablesView(scope.variables, processAt(scope), marks);
    return reveals ? { ...view, variables: scope.variables } : view;
  };
  const viewOf = (partId: number | null) => (scope: Scope) =>
    scopeView(scope, partId, variablesAt(scope), omitted?.get(scope.id));
  const callsOf = heldForIn(snapshot);
  const root = snapshot.scopes.find((scope) => scope.parentId === null);
  const own = root === undefined ? WITHHELD_VARIABLES : variablesAt(root);
  const inner = scopesIn(snapshot)
    .filter((scope) => scope.parentId !== null)
    .map(viewOf(null));
  return {
    ...own,
    areVariablesWithheld: own.variables === null,
    tokens: [
      ...snapshot.tokens.map((token) => tokenView(token, null)),
      ...parts.flatMap(({ id, tokens }) => tokens.map((token) => tokenView(token, id))),
    ],
    scopes: [...inner, ...parts.flatMap((part) => scopesIn(part).map(viewOf(part.id)))],
    waits: [
      ...snapshot.waits.map((wait) => waitView(wait, null, callsOf)),
      ...parts.flatMap(({ id, waits }) => waits.map((wait) => waitView(wait, id, callsOf))),
    ].filter((view) => view !== null),
    ...(snapshot.interruptedCalls && {
      interruptedCalls: snapshot.interruptedCalls.map(interruptedCallView),
    }),
  };
}

/**
 * An answer has a copy of each input that the instance holds only once. If the copies exceed the limit of an instance, this lists
 * the repeated ones by scope.
 */
export function inputsToOmit(snapshot: Snapshot): ReadonlyMap<number, readonly string[]> {
  const repeated = repeatedInputs(scopesOf(snapshot));
  const namesByScope = new Map<number, string[]>();
  if (repeatedSize(repeated) > heapLimits.instanceBytes)
    for (const { scopeId, name } of repeated) getOrAdd(namesByScope, scopeId, () => []).push(name);
  return namesByScope;
}

/** Adds the interrupted calls that have left the snapshot and still have an incident. */
export function withCallIncidents(view: SnapshotView, incidents: readonly CallWithIncident[]): SnapshotView {
  const known = view.interruptedCalls ?? [];
  const knownKeys = new Set(known.map((call) => call['idempotencyKey']));
  const past = incidents
    .filter(({ idempotencyKey, isWaiting }) => !isWaiting && !knownKeys.has(idempotencyKey))
    .map(({ number, elementId, channel, idempotencyKey }) => ({
      number,
      state: 'incident',
      elementId,
      channel,
      idempotencyKey,
      awaitedUntil: null,
      isPastUndoing: true,
    }));
  return past.length === 0 ? view : { ...view, interruptedCalls: [...known, ...past] };
}

function tokenView(token: Token, partId: number | null): Record<string, unknown> {
  const { id, scopeId, elementId, state, loop } = token;
  const { total, started, active, completed } = loop ?? {};
  return {
    id,
    scopeId,
    elementId,
    state,
    partId,
    loop: loop === undefined ? null : { total, started, active, completed },
  };
}

export interface ScopeView extends VariablesView {
  readonly id: number;
  readonly parentId: number | null;
  readonly elementId: string;
  readonly kind: NonNullable<Scope['kind']> | null;
  /** The number of the loop's run, from 0, if the scope is such a run. */
  readonly index: number | null;
  readonly called: NonNullable<Scope['called']> | null;
  readonly partId: number | null;
  readonly repeatedVariables?: readonly string[];
}

const WITHHELD_VARIABLES: VariablesView = { variables: null, hiddenVariables: [] };

function variablesView(
  stored: Context,
  process: ProcessDefinition | null,
  marks: InstanceMarks | null,
): VariablesView {
  if (process === null) return WITHHELD_VARIABLES;
  if (marks === null) return { variables: stored, hiddenVariables: [] };
  const { variables, hiddenBy, unlistedBy } = marks.show(process, stored);
  return {
    variables,
    hiddenVariables: Object.keys(hiddenBy),
    hiddenBy,
    ...(unlistedBy !== null && { unlistedBy }),
  };
}

function scopeView(
  scope: Scope,
  partId: number | null,
  shown: VariablesView,
  omitted: readonly string[] = [],
): ScopeView {
  const { id, parentId, elementId, kind = null, index = null, called = null } = scope;
  const view = { id, parentId, elementId, kind, index, called, partId, ...shown };
  const variables = shown.variables ?? {};
  const repeatedVariables = omitted.filter((name) => Object.hasOwn(variables, name));
  if (repeatedVariables.length === 0) return view;
  const others = Object.entries(variables).filter(([name]) => !repeatedVariables.includes(name));
  return { ...view, variables: Object.fromEntries(others), repeatedVariables };
}

function interruptedCallView(call: InterruptedCall): Record<string, unknown> {
  const { id: number, elementId, requestChannel: channel, idempotencyKey, timer } = withPublicKey(call);
  return {
    number,
    state: hasIncident(call) ? 'incident' : call.state,
    elementId,
    channel,
    idempotencyKey,
    awaitedUntil: timer && new Date(timer.dueAtMs),
    ...(call.lacksUndo && { isPastUndoing: true }),
    ...(call.hasSucceeded && { hasSucceeded: true }),
  };
}

type HeldFor = (wait: WaitOf<'hold'>) => readonly number[];

/** Returns a function that lists the unsettled calls for which a token is held, by the rules of engine/core/calls/holds.ts. */
function heldForIn(snapshot: Snapshot): HeldFor {
  const calls = snapshot.interruptedCalls?.filter(isUnsettled) ?? [];
  if (calls.length === 0) return () => [];
  const tokens = [snapshot, ...(snapshot.parts ?? [])].flatMap((each) => each.tokens);
  const scopeIds = new Map<number | null, number>(tokens.map(({ id, scopeId }) => [id, scopeId]));
  const scopes = new Map(scopesOf(snapshot).map((scope) => [scope.id, scope]));
  const idsAround = (tokenId: number | null): readonly number[] => {
    const scope = scopes.get(scopeIds.get(tokenId) ?? -1);
    if (scope === undefined) return [];
    return isUndoScope(scope) ? [scope.id] : [scope.id, ...idsAround(scope.ownerTokenId)];
  };
  return ({ tokenId, before }) => {
    const ids = idsAround(tokenId).slice(0, before === 'end' ? 1 : undefined);
    return calls.filter(({ heldScopeId = 0 }) => ids.includes(heldScopeId)).map(({ id }) => id);
  };
}

function keysView(keys: readonly AliasValue[]): readonly AliasValue[] {
  return keys.map((key) => (key.isSecret ? { ...key, value: WITHHELD_TEXT } : key));
}

/** Returns null for a timer without a due time, because the instance does not wait for that. */
function waitView(wait: Wait, partId: number | null, heldFor: HeldFor): Record<string, unknown> | null {
  const { id, tokenId, scopeId = null, elementId, kind } = wait;
  const common = { id, tokenId, scopeId, elementId, partId, kind };
  switch (wait.kind) {
    case 'idle-timer':
      return null;
    case 'timer':
      return {
        ...common,
        dueAt: new Date(wait.dueAtMs),
        purpose: wait.purpose,
        cycle: wait.cycle ?? null,
      };
    case 'message':
      return { ...common, channel: shownName(wait.channel, wait), aliases: keysView(wait.aliases) };
    case 'call':
      return {
        ...common,
        channel: wait.channel,
        requestChannel: wait.requestChannel,
        idempotencyKey: publicKeyOf(wait.idempotencyKey),
        attempt: wait.attempt,
        ...(wait.isSuspended === true ? { isSuspended: true } : {}),
        ...(wait.kept === undefined ? {} : { hasKeptOutcome: true }),
        ...(wait.isOverdue && { isOverdue: true }),
        ...(wait.incident && { incident: wait.incident }),
        ...(wait.acceptedWith === undefined ? {} : { acceptedWith: wait.acceptedWith }),
        aliases: keysView(wait.aliases),
      };
    case 'signal':
      return { ...common, name: shownName(wait.name, wait) };
    case 'hold':
      return wait.blockEnd === undefined
        ? { ...common, before: wait.before, callNumbers: heldFor(wait) }
        : { ...common, before: 'block-end', callNumbers: [] };
    case 'user-task':
    case 'condition':
    case 'ad-hoc':
      return common;
  }
}
