/**
 * The operator's view of an instance.
 *
 * S1 A variable that the model declares sensitive is named but never shown. This holds in the process, in its
 *    sub-processes, and for variables of the same name in the processes that it calls.
 * S2 Without the model the sensitive variables are unknown, so none is shown. For a called process this needs its own
 *    model and those of all its callers.
 * S3 Its value is not shown in another variable either: a copy is hidden, and a part of a larger value is replaced.
 * S4 A variable whose name shows such a value is hidden without its name.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { heapLimits } from '../../../base/heap-limits.ts';
import { isContext, type Context, type Value } from '../../../definitions/data/values/value.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { ANYTHING } from '../../../definitions/package/sensitive-names.ts';
import { repeatedInputs, repeatedSize } from '../../../engine/core/data/instance-size.ts';
import { isSecretName } from '../../../engine/core/hiding/computed/data-keys.ts';
import { withFormerNames } from '../../../engine/core/hiding/former-names.ts';
import { WITHHELD_TEXT } from '../../../engine/core/hiding/hidden-spans.ts';
import type { ScopeData } from '../../../engine/core/hiding/ordinary-data.ts';
import type { SensitiveValues } from '../../../engine/core/hiding/sensitive-values.ts';
import {
  scopesIn,
  scopesOf,
  SensitiveNames,
  sensitiveNames,
  secretKeysOf,
  sensitiveValuesOf,
  type ProcessOf,
} from '../../../engine/core/hiding/snapshot-values.ts';
import { publicKeyOf, withPublicKey } from '../../../engine/core/keys/public-key.ts';
import { hasIncident, type InterruptedCall } from '../../../engine/core/state/interrupted-call.ts';
import type { AliasValue, Scope, Snapshot, Token, Wait } from '../../../engine/core/state/snapshot.ts';
import type { UndoableCall } from '../../../engine/ports/transport.ts';
import type { FirstIncident } from '../../../engine/store/queries/incidents.ts';
import type { InstanceSummary } from '../../../engine/store/queries/instances.ts';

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
    ...rest
  } = row;
  const failure =
    failureCode === null ? null : { code: failureCode, message: failureMessage, elementId: failureElement };
  const elementIds = activeElements === null ? null : (activeElements.match(/[^ ]+/g) ?? []);
  const first = incidents.find(({ instanceId }) => instanceId === row.id);
  const incident = first ? { kind: first.kind, code: first.code, elementId: first.elementId } : null;
  const links = Object.entries({ rerunOf, rerunAs, rerunFrom }).filter(([, value]) => value !== null);
  return { ...rest, elementIds, failure, incident, ...Object.fromEntries(links) };
}

export interface SnapshotView {
  /** The process's own variables, or null if they are withheld. */
  readonly variables: Context | null;
  readonly hiddenVariables: readonly string[];
  readonly areVariablesWithheld: boolean;
  readonly tokens: readonly Record<string, unknown>[];
  readonly scopes: readonly ScopeView[];
  readonly waits: readonly Record<string, unknown>[];
  readonly interruptedCalls?: readonly Record<string, unknown>[];
}

/**
 * Builds the view of a snapshot and its loaded parts. With `copies: 'kept'`, copies of sensitive values stay unmasked (S3).
 * @param omitted the variables that are only named, by the id of their scope
 */
export function snapshotView(
  snapshot: Snapshot,
  processOf: ProcessOf,
  copies: 'masked' | 'kept' = 'masked',
  omitted?: ReadonlyMap<number, readonly string[]>,
): SnapshotView {
  const parts = snapshot.parts ?? [];
  const sensitive = new SensitiveNames(snapshot, scopesOf(snapshot), processOf);
  const values = copies === 'masked' ? sensitiveValuesOf(snapshot, processOf) : null;
  const secretKeys = secretKeysOf(snapshot, processOf);
  const viewOf = (partId: number | null) => (scope: Scope) =>
    scopeView(scope, partId, sensitive.dataOf(scope), values, omitted?.get(scope.id));
  const root = snapshot.scopes.filter((scope) => scope.parentId === null).map(viewOf(null))[0];
  const inner = scopesIn(snapshot)
    .filter((scope) => scope.parentId !== null)
    .map(viewOf(null));
  return {
    variables: root?.variables ?? null,
    hiddenVariables: root?.hiddenVariables ?? [],
    areVariablesWithheld: root === undefined || root.variables === null,
    tokens: [
      ...snapshot.tokens.map((token) => tokenView(token, null)),
      ...parts.flatMap(({ id, tokens }) => tokens.map((token) => tokenView(token, id))),
    ],
    scopes: [...inner, ...parts.flatMap((part) => scopesIn(part).map(viewOf(part.id)))],
    waits: [
      ...snapshot.waits.map((wait) => waitView(wait, null, secretKeys)),
      ...parts.flatMap(({ id, waits }) => waits.map((wait) => waitView(wait, id, secretKeys))),
    ],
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
export function withCallIncidents(view: SnapshotView, incidents: readonly UndoableCall[]): SnapshotView {
  const known = view.interruptedCalls ?? [];
  const knownKeys = new Set(known.map((call) => call['idempotencyKey']));
  const past = incidents
    .filter(({ idempotencyKey }) => !knownKeys.has(idempotencyKey))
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

/** Returns a filter that drops variables that contain a sensitive value (S3), for APIs whose typed values cannot be masked. */
export function copyFilter(
  snapshot: Snapshot,
  processOf: ProcessOf,
): (variables: Context, scopeId: number) => Context {
  const values = sensitiveValuesOf(snapshot, processOf);
  const scopes = scopesOf(snapshot);
  const sensitive = new SensitiveNames(snapshot, scopes, processOf);
  const dataByScope = new Map(scopes.map((scope) => [scope.id, sensitive.dataOf(scope)]));
  return (variables, scopeId) => {
    const { process = null, names = new Set<string>() } =
      dataByScope.get(scopeId) ?? dataByScope.get(0) ?? {};
    const shown = Object.entries(variables).filter(
      ([name]) => process === null || !isSecretName(name, process, names, values),
    );
    return Object.fromEntries(shown.filter(([name, value]) => values.mask(value, names, name) === value));
  };
}

/**
 * Whether a comparison with the variable would confirm a guess of a sensitive value. It is narrower than `copyFilter`, because a
 * message must still find an order whose id happens to contain somebody's PIN.
 * @param value the variable as operators see it, or undefined if it is hidden
 */
export function revealsSensitive(
  snapshot: Snapshot,
  processOf: ProcessOf,
  process: ProcessDefinition | undefined,
  name: string,
  value: Value | undefined,
): boolean {
  const hiding = process && withFormerNames(process, snapshot.formerNames);
  if (value === undefined) return sensitiveNames(hiding ?? null)?.has(name) === true;
  // A value that only a called process has held as sensitive must still correlate with its caller.
  const values = sensitiveValuesOf({ ...snapshot, quotedValues: [] }, processOf);
  const derived = hiding?.sensitiveNames;
  const isDerived = derived?.has(name) === true || derived?.has(ANYTHING) === true;
  return isDerived ? values.mask(value, new Set(), name) !== value : values.has(value, name);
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

export interface ScopeView {
  readonly id: number;
  readonly parentId: number | null;
  readonly elementId: string;
  readonly kind: NonNullable<Scope['kind']> | null;
  /** The number of the loop's run, from 0, if the scope is such a run. */
  readonly index: number | null;
  readonly called: NonNullable<Scope['called']> | null;
  readonly partId: number | null;
  /** The variables are null if they are withheld. */
  readonly variables: Context | null;
  readonly hiddenVariables: readonly string[];
  readonly repeatedVariables?: readonly string[];
}

function scopeView(
  scope: Scope,
  partId: number | null,
  data: ScopeData | null,
  values: SensitiveValues | null,
  omitted: readonly string[] = [],
): ScopeView {
  const { id, parentId, elementId, kind = null, index = null, called = null } = scope;
  const view = { id, parentId, elementId, kind, index, called, partId };
  if (data === null) return { ...view, variables: null, hiddenVariables: [] };
  const { process, names: sensitive } = data;
  const isSecret = (name: string): boolean =>
    values !== null && isSecretName(name, process, sensitive, values);
  const shown: [string, Value][] = [];
  const hiddenVariables: string[] = [];
  const repeatedVariables = omitted.filter((name) => !sensitive.has(name) && !isSecret(name));
  for (const [name, value] of Object.entries(scope.variables)) {
    if (repeatedVariables.includes(name)) continue;
    const masked = values === null || sensitive.has(name) ? value : values.mask(value, sensitive, name);
    const isCopy = masked !== value && !isContext(value) && !Array.isArray(value);
    if (isSecret(name)) hiddenVariables.push(WITHHELD_TEXT);
    else if (isCopy || sensitive.has(name)) hiddenVariables.push(name);
    else shown.push([name, masked]);
  }
  return {
    ...view,
    variables: Object.fromEntries(shown),
    hiddenVariables,
    ...(repeatedVariables.length > 0 && { repeatedVariables }),
  };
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
  };
}

export function keysView<Key extends AliasValue>(
  keys: readonly Key[],
  secretKeys: ReadonlySet<string>,
): Key[] {
  return keys.map((key) => (secretKeys.has(key.value) ? { ...key, value: WITHHELD_TEXT } : key));
}

function waitView(
  wait: Wait,
  partId: number | null,
  secretKeys: ReadonlySet<string>,
): Record<string, unknown> {
  const { id, tokenId, scopeId = null, elementId, kind } = wait;
  const common = { id, tokenId, scopeId, elementId, partId, kind };
  switch (wait.kind) {
    case 'timer':
      return {
        ...common,
        dueAt: new Date(wait.dueAtMs),
        purpose: wait.purpose,
        cycle: wait.cycle ?? null,
      };
    case 'message':
      return { ...common, channel: wait.channel, aliases: keysView(wait.aliases, secretKeys) };
    case 'call':
      return {
        ...common,
        channel: wait.channel,
        requestChannel: wait.requestChannel,
        idempotencyKey: publicKeyOf(wait.idempotencyKey),
        attempt: wait.attempt,
        ...(wait.isSuspended === true ? { isSuspended: true } : {}),
        ...(wait.kept === undefined ? {} : { hasKeptOutcome: true }),
        ...(wait.acceptedWith === undefined ? {} : { acceptedWith: wait.acceptedWith }),
        aliases: keysView(wait.aliases, secretKeys),
      };
    case 'signal':
      return { ...common, name: wait.name };
    case 'user-task':
    case 'condition':
    case 'ad-hoc':
      return common;
  }
}
