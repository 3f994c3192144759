/**
 * Reads and writes variables along the chain of scopes.
 *
 * - A name is looked up in the token's scope first, then outwards as far as its process. A called process sees nothing of its
 *   caller.
 * - A write goes to the nearest scope that has the variable, or else to the process, so a sub-process's results outlive it. A
 *   scope's own variables are those that it was created with. No write passes beyond the frame of an activity with `q:local`.
 * - The run of a loop with `scope="run"` also keeps the names that are first written inside it.
 * - Under `showsOutputsInLoop`, a run sees its loop's output collection, which is built when it is read. A write to that name
 *   stays in the run.
 * - The variable of `started-by` is neither overwritten nor shadowed by a field of a message, a result or a form.
 * - A context that was handed out is never changed. The next write copies it first.
 */
import { contentOf, isJavaObject, TYPE_TAG } from '../../../definitions/data/values/java-object.ts';
import {
  isContext,
  mergeContext,
  ownProperty,
  setProperty,
  type Context,
  type Value,
} from '../../../definitions/data/values/value.ts';
import { isActivity } from '../../../definitions/model/model.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveScope } from '../state/live-state.ts';
import { isSequential, outputsInOrder } from '../state/loop-facts.ts';
import { TimerInputs } from '../timers/timer-inputs.ts';
import { equalValues } from './value-equality.ts';

export function lookUp(from: LiveScope, name: string): Value | undefined {
  const first = from.graph.startedByNames.includes(name) ? processScopeOf(from) : from;
  for (let scope: LiveScope | null = first; scope !== null; scope = outerScope(scope)) {
    const value = ownProperty(scope.variables, name);
    if (value !== undefined) return value;
    if (shownListOf(scope) === name) return outputsSoFar(scope);
  }
  return undefined;
}

/** Returns the scope from which a name is read, which is that of the process if no scope has it. */
export function scopeOfVariable(from: LiveScope, name: string): LiveScope {
  const outer = outerScope(from);
  return outer === null || Object.hasOwn(from.variables, name) ? from : scopeOfVariable(outer, name);
}

/** Returns the name of the output collection that this run of a loop sees, if the scope is such a run. */
function shownListOf({ kind, graph, elementId }: LiveScope): string | null {
  return kind === 'frame' && graph.rules.showsOutputsInLoop ? graph.facts(elementId).shownList : null;
}

function outputsSoFar({ owner, writes }: LiveScope): readonly Value[] {
  const outputs = owner?.loop ? outputsInOrder(owner.loop) : [];
  writes.copyUnits += outputs.length * PROPERTY_UNITS;
  return outputs;
}

/** The budget units charged for copying one property. In a context with many properties, each takes about 1 µs. */
const PROPERTY_UNITS = 1;
const MANY_PROPERTIES = 64;
const PROPERTY_OF_MANY_UNITS = 40;

/** Charges the copying of a context to the turn's budget. */
export function countCopy({ writes }: Pick<LiveScope, 'writes'>, context: Context): void {
  const { length } = Object.keys(context);
  writes.copyUnits += length * (length < MANY_PROPERTIES ? PROPERTY_UNITS : PROPERTY_OF_MANY_UNITS);
}

/** All visible variables as one context, the inner ones over the outer ones. */
export function visibleContext(scope: LiveScope): Context {
  const outer = outerScope(scope);
  if (outer === null) return ownContext(scope);
  const list = shownListOf(scope);
  const own =
    list === null ? scope.variables : mergeContext({ [list]: outputsSoFar(scope) }, scope.variables);
  const merged = mergeContext(visibleContext(outer), own);
  countCopy(scope, merged);
  return merged;
}

/** Returns the scope's own variables, without those of outer scopes. The next write to the scope copies them first. */
export function ownContext(scope: LiveScope): Context {
  scope.areVariablesOwned = false;
  return scope.variables;
}

function outerScope(scope: LiveScope): LiveScope | null {
  return scope.kind === 'called' ? null : scope.parent;
}

export function assign(from: LiveScope, name: string, value: Value): void {
  if (from.graph.rules.loopCountsAreVariables && setsLoopCount(from, name, value)) return;
  define(scopeFor(from, name), name, value);
}

/**
 * Under `loopCountsAreVariables` the counts of a loop are variables of that loop, so they never reach the process. A new
 * `nrOfInstances` changes how many runs a sequential loop has.
 */
function setsLoopCount(from: LiveScope, name: string, value: Value): boolean {
  if (!/^nrOf(?:Active|Completed)?Instances$/.test(name)) return false;
  for (let scope: LiveScope | null = from; scope !== null; scope = outerScope(scope)) {
    const { owner, kind } = scope;
    if (kind !== 'frame' || !owner?.loop) continue;
    const isCount = typeof value === 'number' && Number.isInteger(value) && value >= owner.loop.started;
    if (name === 'nrOfInstances' && isCount && isSequential(owner)) owner.loop.total = value;
    return true;
  }
  return false;
}

/** Creates or overwrites a variable in exactly this scope. */
export function define(scope: LiveScope, name: string, value: Value): void {
  if (!scope.graph.startedByNames.includes(name)) defineAny(scope, name, value);
}

/** Works like `define`, but also writes the variable of `started-by`. */
export function defineAny(scope: LiveScope, name: string, value: Value): void {
  scope.writes.count += 1;
  if (scope.writes.overwrites !== null && Object.hasOwn(scope.variables, name))
    scope.writes.overwrites.note(name);
  if (scope.graph.notesChanges && !name.endsWith(TYPE_TAG)) {
    const kind = Object.hasOwn(scope.variables, name) ? 'update' : 'create';
    (scope.writes.changes ??= []).push({ scope, name, kind });
  }
  if (scope.graph.watchedNames?.has(name) === true) noteUpdate(scope, name, value);
  if (scope.graph.followedNames?.has(name) === true) noteTimerInput(scope, name, value);
  if (!scope.areVariablesOwned) {
    countCopy(scope, scope.variables);
    scope.variables = mergeContext(scope.variables, {});
    scope.areVariablesOwned = true;
  }
  setProperty(scope.variables, name, value);
}

function noteUpdate(scope: LiveScope, name: string, value: Value): void {
  const old = ownProperty(scope.variables, name);
  if (old !== undefined && equalValues(old, value)) return;
  (scope.writes.updates ??= []).push({ scope, name, kind: old === undefined ? 'create' : 'update' });
}

function noteTimerInput(scope: LiveScope, name: string, value: Value): void {
  if (equalValues(lookUp(scope, name) ?? null, value)) return;
  (scope.writes.timerInputs ??= new TimerInputs()).noteChange(scope.id, name);
}

/** Removes variables from exactly this scope, so that outer variables of the same names are visible again. */
export function forget(scope: LiveScope, names: readonly string[]): void {
  countCopy(scope, scope.variables);
  scope.variables = Object.fromEntries(
    Object.entries(scope.variables).filter(([name]) => !names.includes(name)),
  );
  scope.areVariablesOwned = true;
}

/** Runs `work`. If it throws, these variables get their present values again, in the scope and in those around it. */
export function restoringOnFailure<Result>(
  from: LiveScope,
  names: readonly string[],
  work: () => Result,
): Result {
  if (names.length === 0) return work();
  const saved: [LiveScope, string, Value | undefined][] = [];
  for (let scope: LiveScope | null = from; scope !== null; scope = outerScope(scope))
    for (const name of names) saved.push([scope, name, ownProperty(scope.variables, name)]);
  try {
    return work();
  } catch (error) {
    for (const [scope, name, value] of saved) {
      if (ownProperty(scope.variables, name) === value) continue;
      if (value === undefined) forget(scope, [name]);
      else define(scope, name, value);
    }
    throw error;
  }
}

/** Assigns each property of `values` to the variable of the same name. */
export function assignAll(from: LiveScope, values: Context): void {
  for (const name of Object.keys(values)) assign(from, name, values[name] ?? null);
}

/**
 * Writes to a variable, or to a property inside it; missing contexts on the way are created.
 * @throws ElementFailure when something on the way is neither a context nor null.
 */
export function assignPath(from: LiveScope, path: readonly string[], value: Value): void {
  const [name] = path;
  if (name !== undefined) definePath(scopeFor(from, name), path, value);
}

/** Works like `assignPath`, but always writes to this scope's own variable. */
export function definePath(scope: LiveScope, path: readonly string[], value: Value): void {
  const [name, ...properties] = path;
  if (name === undefined) return;
  const base = ownProperty(scope.variables, name) ?? null;
  define(scope, name, properties.length === 0 ? value : withProperty(scope, base, path, 1, value));
}

function withProperty(
  scope: LiveScope,
  stored: Value,
  path: readonly string[],
  depth: number,
  value: Value,
): Value {
  const key = path[depth];
  if (key === undefined) return value;
  const base = isJavaObject(stored) ? contentOf(stored) : stored;
  if (base !== null && !isContext(base)) {
    const whole = path.join('.');
    const part = path.slice(0, depth).join('.');
    throw new ElementFailure(
      'SUTRA.CORE.ASSIGNMENT_TARGET_INVALID',
      `cannot assign to ${whole}: ${part} is not a context`,
    );
  }
  const context = base ?? {};
  countCopy(scope, context);
  const inner = withProperty(scope, ownProperty(context, key) ?? null, path, depth + 1, value);
  // A computed key always defines an own property, even if it is `__proto__`.
  return { ...context, [key]: inner };
}

/** Whether the scope belongs to an activity with `q:local`, whose writes do not reach outer scopes. */
function isClosed({ kind, graph, elementId }: LiveScope): boolean {
  if (kind !== 'frame') return false;
  const node = graph.node(elementId);
  return isActivity(node) && node.data.isClosed;
}

/** Whether the scope holds the earlier values that a compensation handler sees. A write goes to the real variable instead. */
function isSnapshot({ kind, graph, elementId }: LiveScope): boolean {
  return kind === 'handler' && graph.undoVariables.snapshots.has(elementId);
}

/** Whether a name that the scope lacks becomes a variable of this run of a loop (definitions/model/variables/run-scopes.ts). */
function staysInRun(scope: LiveScope, name: string): boolean {
  const isRun = scope.kind === 'frame' || scope.kind === 'restored';
  const run = isRun ? scope.graph.runScopes.get(scope.elementId) : undefined;
  if (run === undefined || (run.outer.has(name) && !run.assumed.has(name))) return false;
  const isPerRun = scope.graph.process.variables.get(name)?.isPerRun === true;
  return isPerRun || run.own.has(name) || lookUp(scope, name) === undefined;
}

export function scopeFor(from: LiveScope, name: string): LiveScope {
  let scope = from;
  for (let outer = outerScope(scope); outer !== null; outer = outerScope(scope)) {
    if (isSnapshot(scope)) forget(scope, [name]);
    else if (Object.hasOwn(scope.variables, name) || isClosed(scope) || staysInRun(scope, name)) break;
    else if (shownListOf(scope) === name) break;
    scope = outer;
  }
  return scope;
}

/** Returns the scope of the enclosing process: the nearest called process, or else the root. */
export function processScopeOf(from: LiveScope): LiveScope {
  let scope = from;
  while (scope.kind !== 'called' && scope.parent !== null) scope = scope.parent;
  return scope;
}
