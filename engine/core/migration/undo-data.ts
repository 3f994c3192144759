/**
 * Gives the undo steps of a new model the data that they read, or refuses the migration.
 *
 * A compensation record has only the properties that the old undo steps read, and a loop's finished run only their variables.
 * Keeping whole values instead would copy a large order for each of its lines. So what the new undo steps read beyond that is taken
 * from the instance's variables, if those are known to be unchanged (state/overwrites.ts, past-work.ts) or the operator vouches for them.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isJavaObject } from '../../../definitions/data/values/java-object.ts';
import { isContext, ownProperty, type Context, type Value } from '../../../definitions/data/values/value.ts';
import { namesWrittenBy } from '../../../definitions/model/variables/reads-and-writes.ts';
import { ownerOf } from '../../../definitions/model/variables/run-scopes.ts';
import { picked } from '../compensation/compensation-records.ts';
import { undoStepIds } from '../compensation/undo-steps.ts';
import { instanceSize, partsBytesAfter } from '../data/instance-size.ts';
import { equalValues } from '../data/value-equality.ts';
import type { Graph } from '../state/graph.ts';
import { isReopened, type LiveScope } from '../state/live-state.ts';
import { hasUndoWork } from '../state/overwrites.ts';
import type { CompensationRecord, Scope, Snapshot, Token } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { hostOfHandler } from './missing-variables.ts';
import { changeSince, type Change } from './past-work.ts';
import type { ProcessPair, ProcessPairs } from './processes.ts';
import type { MigrationReasons, MigrationWarning } from './reasons.ts';

type Path = readonly string[];

/** A scope around an undo step, or the record of one that has finished. */
interface Surrounding {
  readonly elementId: string;
  readonly variables: Context;
  readonly isFinished: boolean;
}

interface Place {
  readonly pair: ProcessPair;
  /** The innermost comes first. */
  readonly around: readonly Surrounding[];
}

/** A compensation handler that has yet to run, or is running. */
interface Undo extends Place {
  readonly handlerId: string;
  readonly recordId: number;
  readonly kept: Context;
  /** The handler of an interrupted call also sees that call's whole result. */
  readonly lateResult: Context;
}

export class UndoData {
  readonly #step: Step;
  readonly #pairs: ProcessPairs;
  readonly #reasons: MigrationReasons;
  readonly #currentNames: readonly string[];
  readonly #addedPaths = new Set<string>();
  /** All runs of a loop have the same obstacle, which is named once. */
  readonly #obstacles = new Set<string>();
  readonly #warnings = new Map<string, MigrationWarning>();
  readonly #changes = new Map<string, Change>();

  /** @param currentNames the variables whose current values the operator accepts */
  constructor(step: Step, pairs: ProcessPairs, reasons: MigrationReasons, currentNames: readonly string[]) {
    this.#step = step;
    this.#pairs = pairs;
    this.#reasons = reasons;
    this.#currentNames = currentNames;
  }

  get warnings(): readonly MigrationWarning[] {
    return [...this.#warnings.values()];
  }

  /** Returns the snapshot with the data for the new model. It still has the old model's ids. */
  completed(): Snapshot {
    const { before, context, compensations } = this.#step;
    if (!hasUndoWork(before)) return before;
    const parts = before.parts?.map((part) => this.#contents(part));
    const partsBytes = partsBytesAfter(before, before.tokens, parts ?? []);
    const snapshot = compensations.values.addTo({
      ...this.#contents(before),
      ...(parts && { parts }),
      ...(partsBytes !== null && { partsBytes }),
    });
    if (this.#addedPaths.size > 0 && instanceSize(snapshot) > (context.maxInstanceBytes ?? Infinity)) {
      const message = `the new undo steps read ${[...this.#addedPaths].join(', ')}, and a copy for each finished step would make the instance too large; let them read less`;
      this.#reasons.add(null, null, message);
    }
    return snapshot;
  }

  #contents<Holder extends Pick<Snapshot, 'scopes' | 'tokens' | 'compensations'>>(holder: Holder): Holder {
    const compensations = holder.compensations?.map((each) => this.#record(each, this.#place(each.scopeId)));
    return {
      ...holder,
      scopes: holder.scopes.map((scope) => this.#scope(scope)),
      tokens: holder.tokens.map((token) => this.#token(token)),
      ...(compensations && { compensations }),
    };
  }

  #place(scopeId: number): Place | null {
    const scope = this.#step.scopes.get(scopeId);
    const pair = scope && this.#pairs.of(scope);
    return pair ? { pair, around: surroundingsOf(scope) } : null;
  }

  /** A running handler no longer knows its record, so it counts as the oldest. */
  #scope(scope: Scope): Scope {
    const place = scope.kind === 'handler' ? this.#place(scope.parentId ?? 0) : null;
    if (place === null) return scope;
    const undo = { handlerId: scope.elementId, recordId: 0, kept: scope.variables, lateResult: {}, ...place };
    return { ...scope, variables: this.#variablesFor(undo) };
  }

  #token(token: Token): Token {
    const { compensating } = token;
    if (compensating === undefined) return token;
    const groups = compensating.groups.map((group) =>
      group.map((run) => ({ ...run, record: this.#record(run.record, this.#place(run.scopeId)) })),
    );
    return { ...token, compensating: { ...compensating, groups } };
  }

  #record(record: CompensationRecord, place: Place | null): CompensationRecord {
    const { values } = this.#step.compensations;
    const whole = values.restore(record);
    const { id: recordId, handlerId, variables, records } = whole;
    const call = this.#step.interruptedCalls?.of(record);
    if (records !== undefined) {
      const inside = this.#inside(whole, place);
      return { ...record, records: records.map((inner) => this.#record(inner, inside)) };
    }
    if (place === null || handlerId === null || call?.state === 'failed') return record;
    const kept = variables ?? {};
    const lateResult = call?.state === 'succeeded' ? call.variables : {};
    const completed = this.#variablesFor({ handlerId, recordId, kept, lateResult, ...place });
    return completed === kept ? record : values.share({ ...whole, variables: completed });
  }

  /** Returns the place of a record's inner records. A called flow sees nothing of its caller. */
  #inside({ elementId, variables, called }: CompensationRecord, place: Place | null): Place | null {
    if (variables === undefined) return place;
    const own = { elementId: called?.processId ?? elementId, variables, isFinished: true };
    if (called === undefined) return place && { ...place, around: [own, ...place.around] };
    const pair = this.#pairs.ofEnded(called);
    return pair && { pair, around: [own] };
  }

  #variablesFor(undo: Undo): Context {
    const { pair, handlerId } = undo;
    let { kept } = undo;
    for (const path of pathsRead(undo)) {
      const [name = ''] = path;
      if (Object.hasOwn(undo.lateResult, name)) continue;
      const loopId = loopWithout(undo, name) ?? flowWithout(undo, name);
      if (loopId !== undefined)
        this.#refuse(undo, path, `the finished runs of ${loopId} have not kept ${name}; ${STAY}`);
      else if (pair.to.undoVariables.reads.get(pair.nodeId(handlerId))?.latestNames.includes(name) === true)
        kept = without(kept, name);
      else if (lacks(undo, path)) kept = this.#withCurrent(undo, kept, path);
    }
    return kept;
  }

  #withCurrent(undo: Undo, kept: Context, path: Path): Context {
    const [name = ''] = path;
    const holder = undo.around.find(({ variables }) => Object.hasOwn(variables, name));
    if (holder === undefined) {
      if (Object.hasOwn(kept, name)) this.#refuse(undo, path, `the instance no longer has ${name}; ${STAY}`);
      return kept;
    }
    const change = this.#currentNames.includes(name) ? 'unchanged' : this.#changeOf(undo, name, holder);
    const consent = `if its current value is right, name it in useCurrent (--use-current ${name})`;
    if (change === 'changed') {
      this.#refuse(undo, path, `${name} may have changed since its step finished; ${consent}`);
      return kept;
    }
    if (change === 'unknown') {
      const message = notKept(
        undo,
        path,
        `takes it from ${name}, although the history cannot tell whether that has changed; ${consent}`,
      );
      this.#warnings.set(message, {
        processId: undo.pair.to.process.id,
        elementId: undo.handlerId,
        message,
      });
    }
    // The new model would not keep a copy either, as for an undo step that sends all variables.
    const wanted = undo.pair.to.undoVariables.snapshots.get(undo.pair.nodeId(undo.handlerId));
    if (wanted?.some(([first]) => first === name) !== true) return without(kept, name);
    this.#addedPaths.add(path.join('.'));
    return filled(
      kept,
      picked((key) => ownProperty(holder.variables, key), [path]),
    );
  }

  /** A saga may have been stored without notes of overwrites, so the history decides where the notes prove nothing. */
  #changeOf({ pair: { from }, handlerId, recordId, kept }: Undo, name: string, holder: Surrounding): Change {
    if (!isPartOf(ownProperty(kept, name), ownProperty(holder.variables, name))) return 'changed';
    const { overwrites } = this.#step.root.writes;
    if (overwrites?.isUnchangedSince(recordId, name) === true) return 'unchanged';
    const change = getOrAdd(
      this.#changes,
      JSON.stringify([from.process.id, handlerId, name, holder.elementId]),
      () =>
        changeSince(this.#step, from, hostOfHandler(from, handlerId) ?? handlerId, name, holder.elementId),
    );
    return change === 'unknown' && overwrites?.isAssumed(name) === false ? 'changed' : change;
  }

  #refuse(undo: Undo, path: Path, why: string): void {
    const obstacle = `${undo.handlerId} ${path.join('.')}`;
    if (this.#obstacles.has(obstacle)) return;
    this.#obstacles.add(obstacle);
    this.#reasons.add(undo.handlerId, null, notKept(undo, path, why));
  }
}

function notKept({ pair, handlerId }: Undo, path: Path, why: string): string {
  const steps = undoStepIds(pair.to, pair.nodeId(handlerId)).join(', ');
  return `the new model's undoing by ${steps} reads ${path.join('.')}, which was not kept for it, and ${why}`;
}

const STAY = 'let it read another variable, or leave the instance on its version';

function surroundingsOf(scope: LiveScope): readonly Surrounding[] {
  const { kind, elementId, variables, parent, called } = scope;
  const own = { elementId: called?.processId ?? elementId, variables, isFinished: isReopened(scope) };
  return parent === null || kind === 'called' ? [own] : [own, ...surroundingsOf(parent)];
}

/** Lists what the new handler reads. One that newly sends all variables reads each that the old model may have had. */
function pathsRead({ pair, handlerId, kept, around }: Undo): readonly Path[] {
  const { from, to } = pair;
  const { paths = [], readsAll = false } = to.undoVariables.reads.get(pair.nodeId(handlerId)) ?? {};
  if (!readsAll || from.undoVariables.reads.get(handlerId)?.readsAll === true) return paths;
  const names = around.flatMap(({ elementId, variables }) => [
    ...Object.keys(variables),
    ...(from.runScopes.get(elementId)?.own ?? []),
  ]);
  if (around.at(-1)?.isFinished === true) names.push(...namesOf(from));
  return [...paths, ...[...Object.keys(kept), ...names].map((name) => [name])];
}

/** Returns the id of the loop whose finished run may have had the variable, and has dropped it. */
function loopWithout({ pair: { from, to }, kept, around }: Undo, name: string): string | undefined {
  if (Object.hasOwn(kept, name)) return undefined;
  const holderIndex = around.findIndex(({ variables }) => Object.hasOwn(variables, name));
  return around.slice(0, holderIndex < 0 ? undefined : holderIndex).find(({ elementId, isFinished }) => {
    if (!isFinished || from.undoVariables.runNames.get(elementId)?.has(name) !== false) return false;
    if (name === 'loopCounter' || from.runScopes.get(elementId)?.own.has(name) === true) return true;
    return holderIndex < 0 && !to.undoVariables.givenNames.has(name);
  })?.elementId;
}

/** Does the same for a called flow that has ended. In a loop, that also drops a large input of which the records have copies. */
function flowWithout({ pair, handlerId, kept, around }: Undo, name: string): string | undefined {
  if (around.at(-1)?.isFinished !== true || around.some(({ variables }) => Object.hasOwn(variables, name)))
    return undefined;
  const { from, to } = pair;
  const { id, inputs } = from.process;
  const wantsLatest = to.undoVariables.reads.get(pair.nodeId(handlerId))?.latestNames.includes(name) === true;
  if (Object.hasOwn(kept, name) && !wantsLatest) return undefined;
  const isUnused = from.undoVariables.runNames.get(id)?.has(name) === false;
  return inputs?.has(name) === true || (isUnused && namesOf(from).includes(name)) ? id : undefined;
}

/** Lists the variables that a process declares, or writes outside the runs of its loops. */
function namesOf({ process }: Graph): readonly string[] {
  const written = [...process.nodes.values()].flatMap((node) =>
    namesWrittenBy(node).after.filter((name) => ownerOf(process, node.id, name) === process.id),
  );
  return [...process.variables.keys(), ...written];
}

/** Whether the record cannot tell what the path had. A step that finished without a snapshot has always meant the latest values. */
function lacks({ pair, handlerId, kept }: Undo, path: Path): boolean {
  const oldPaths = pair.from.undoVariables.snapshots.get(handlerId)?.filter(([name]) => name === path[0]);
  const isWhole = pair.from.undoVariables.reads.get(handlerId)?.keptNames.includes(path[0] ?? '') === true;
  if (oldPaths === undefined || isWhole) return false;
  // A variable that was to be kept, and is not, was unset. It has its latest value in both models.
  if (!Object.hasOwn(kept, path[0] ?? '')) return oldPaths.length === 0;
  if (oldPaths.some((old) => old.every((key, index) => key === path[index]))) return false;
  let value: Value | undefined = kept;
  for (const key of path) if (mayBePartial(value)) value = ownProperty(value, key);
  return value === undefined || mayBePartial(value);
}

function mayBePartial(value: Value | undefined): value is Context {
  return value !== undefined && isContext(value) && !isJavaObject(value);
}

function isPartOf(part: Value | undefined, whole: Value | undefined): boolean {
  if (part === undefined || whole === undefined) return part === undefined;
  if (!mayBePartial(part) || !mayBePartial(whole)) return equalValues(part, whole);
  return Object.entries(part).every(([key, value]) => isPartOf(value, ownProperty(whole, key)));
}

/** Adds the properties that `kept` lacks, at any depth. */
function filled(kept: Context, added: Context): Context {
  const entries = Object.entries(kept).map(([key, value]) => {
    const other = ownProperty(added, key);
    return [key, mayBePartial(value) && mayBePartial(other) ? filled(value, other) : value] as const;
  });
  return Object.fromEntries([...Object.entries(added), ...entries]);
}

function without(variables: Context, name: string): Context {
  if (!Object.hasOwn(variables, name)) return variables;
  return Object.fromEntries(Object.entries(variables).filter(([key]) => key !== name));
}
