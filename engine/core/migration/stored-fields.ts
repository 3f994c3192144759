/** Finds the fields that later steps read, and that the stored values lack or hold with another type. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { Context, Value } from '../../../definitions/data/values/value.ts';
import type { Point, WriteGraph } from '../../../definitions/model/variables/write-graph.ts';
import {
  laterReadsOf,
  type LaterRead,
  type LaterReads,
} from '../../../definitions/package/reads/later-reads.ts';
import { mismatchesOf } from '../../../definitions/package/reads/mismatches.ts';
import { lookUp, processScopeOf } from '../data/scope-variables.ts';
import { setCommandFor } from '../seen-from.ts';
import { collectedSoFar } from '../semantics/loops.ts';
import type { ProcessReference } from '../state/interrupted-call.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { CompensationRecord } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { pointOf } from './missing-variables.ts';
import type { MigrationWarning } from './reasons.ts';

/** A place is where an instance goes on with some values. */
interface Place {
  readonly model: LaterReads;
  readonly start: Point;
  /** The values should have the types that the model gives them at this point of the element. */
  readonly typedAt: Point;
  readonly elementId: string;
  /** Says how to correct a value there, if a command can. */
  readonly remedyFor?: (name: string) => string;
}

/** A mismatch that the instance has with its present model too is not the migration's doing. */
export function newlyUnfitFields(before: Step, after: Step): readonly MigrationWarning[] {
  const found = new FieldCheck(after).run();
  if (found.size === 0) return [];
  const old = new FieldCheck(before).run();
  return [...found].flatMap(([key, warning]) => (old.has(key) ? [] : warning));
}

class FieldCheck {
  readonly #step: Step;
  readonly #found = new Map<string, MigrationWarning>();
  /** The runs of a wide loop share most of their values. */
  readonly #checked = new Map<readonly LaterRead[], Set<Value>>();

  constructor(step: Step) {
    this.#step = step;
  }

  run(): ReadonlyMap<string, MigrationWarning> {
    const { tokens, compensations } = this.#step;
    for (const token of tokens.values()) {
      this.#token(token);
      for (const { record, scopeId } of token.compensating?.groups.flat() ?? [])
        this.#recordIn(scopeId, record);
    }
    for (const record of compensations.all()) this.#recordIn(record.scopeId, record);
    return this.#found;
  }

  #modelOf({ deploymentId, processId }: ProcessReference): LaterReads | undefined {
    const parts = this.#step.context.calls?.packageOf?.(deploymentId);
    const process = parts?.processes.get(processId);
    return parts && process && laterReadsOf(parts, process);
  }

  #token(token: LiveToken): void {
    const { scope, elementId } = token;
    const model = this.#modelOf(processOf(scope));
    if (model === undefined) return;
    if (token.loop !== null) this.#loop(model, token);
    const point = pointAfterWork(model.graph, token) ?? pointOf(model.graph, token);
    if (point === null) return;
    const remedyFor = (name: string): string => {
      const isOfInstance =
        processScopeOf(scope).parent === null && lookUp(scope, name) === lookUp(this.#step.root, name);
      return `correct it with ${setCommandFor(name, isOfInstance ? undefined : elementId)}`;
    };
    // An event may interrupt the element before it writes its result.
    for (const start of [point, model.graph.at(elementId).anywhere])
      this.#variables({ model, start, typedAt: point, elementId, remedyFor }, variablesAround(scope));
  }

  /** A loop holds the items of the runs that have not begun, and the outputs of those that have ended. */
  #loop(model: LaterReads, token: LiveToken): void {
    const { elementId, loop } = token;
    const { begun, exit, writes } = model.graph.at(elementId);
    const name = writes.find(({ origin }) => origin.kind === 'item')?.path[0];
    if (name !== undefined) {
      for (const item of loop?.items?.slice(loop.nextItem) ?? [])
        this.#value({ model, start: begun, typedAt: begun, elementId }, name, item);
    }
    this.#variables({ model, start: exit, typedAt: exit, elementId }, [collectedSoFar(this.#step, token)]);
  }

  #recordIn(scopeId: number, record: CompensationRecord): void {
    const scope = this.#step.scopes.get(scopeId);
    if (scope !== undefined) this.#record(record, processOf(scope), variablesAround(scope));
  }

  #record(record: CompensationRecord, process: ProcessReference, outer: readonly Context[]): void {
    const { elementId, handlerId, called, records = [] } = record;
    const variables = this.#step.compensations.values.variablesOf(record);
    const around = called === undefined ? [variables, ...outer] : [variables];
    for (const inner of records) this.#record(inner, called ?? process, around);
    const model = this.#modelOf(process);
    const call = this.#step.interruptedCalls?.of(record);
    if (model === undefined || handlerId === null || call?.state === 'failed') return;
    const place = {
      model,
      start: model.graph.at(handlerId).entry,
      typedAt: model.graph.at(elementId).ran,
      elementId,
    };
    this.#variables(place, call?.state === 'succeeded' ? [call.variables, ...around] : around);
  }

  /** @param around the variables of the scopes around the place, the innermost first */
  #variables(place: Place, around: readonly Context[]): void {
    const visible = new Map(around.toReversed().flatMap((variables) => Object.entries(variables)));
    for (const [name, value] of visible) this.#value(place, name, value);
  }

  #value({ model, start, typedAt, elementId, remedyFor }: Place, name: string, value: Value): void {
    const reads = model.from(start, name);
    if (reads.length === 0) return;
    const checked = getOrAdd(this.#checked, reads, () => new Set<Value>());
    if (checked.has(value)) return;
    checked.add(value);
    const remedy = remedyFor?.(name) ?? 'let the new model take the old value too';
    const processId = model.graph.process.id;
    for (const mismatch of mismatchesOf(name, value, model.typesAt(typedAt, elementId, name), reads)) {
      const { path, text, isUndeclared = false } = mismatch;
      const message = `${mismatch.elementId} reads ${path.join('.')}, which the instance ${text}; ${remedy}, or leave the instance on its old version`;
      const key = JSON.stringify([processId, path, text, isUndeclared]);
      getOrAdd(this.#found, key, () => ({ processId, elementId: mismatch.elementId, message }));
    }
  }
}

/** A step that has failed after its work keeps its result, so a retry does not replace that. */
function pointAfterWork(graph: WriteGraph, { state, phase, elementId }: LiveToken): Point | null {
  if (state !== 'failed' || phase === 'entering') return null;
  const { writes, ran, exit } = graph.at(elementId);
  if (phase === 'leaving') return exit;
  return writes.find(({ stage }) => stage === 'output')?.site.points[0] ?? ran;
}

function processOf({ deploymentId, graph }: LiveScope): ProcessReference {
  return { deploymentId, processId: graph.process.id };
}

function variablesAround({ kind, parent, variables }: LiveScope): readonly Context[] {
  return parent === null || kind === 'called' ? [variables] : [variables, ...variablesAround(parent)];
}
