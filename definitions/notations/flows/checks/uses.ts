/** Lists every read and write of a variable in a flow, with its place among the flow's loops, branches and handlers. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import type { FlowNode, ProcessDefinition } from '../../../model/model.ts';
import { accessesOf, type Access, type NodeAccesses } from '../../../model/variables/accesses.ts';
import { runScopesOf } from '../../../model/variables/run-scopes.ts';
import { partsOf, type FlowPart } from '../flow-parts.ts';
import type { Flow, Step, Steps } from '../flow.ts';
import { isOpen } from '../read/reach.ts';
import {
  canFollow,
  isAtOnce,
  isIn,
  isLoop,
  isMessageOf,
  isUndo,
  type Level,
  type Position,
} from './positions.ts';

export interface Use extends Access, Position {
  /** The name is empty for a write that may set any variable. */
  readonly name: string;
  /** The index of the level whose runs hold the variable, which is a loop or a handler, or -1 for the flow. */
  readonly holder: number;
  /** Inside the holder, a level has runs, branches or a handler that go on at once. */
  readonly mayRace: boolean;
  readonly isInUndo: boolean;
  /** The name is a property of a merged result, as a schema, a decision or a called flow tells. */
  readonly isMerged?: boolean;
  /** Every path to this use has written the name. */
  readonly isSurelyWritten: boolean;
}

/** What is certain on a path. */
interface Path {
  written: Set<string>;
}

/** Lists the paths that a node is known to write without naming them: the fields of its form, or of the result that it merges. */
export type FieldsOf = (node: FlowNode) => readonly (readonly string[])[];

/** Uses that the flow's text does not show, by the id of their step. */
export type UnnamedUses = ReadonlyMap<string, readonly Access[]>;

export class FlowUses {
  readonly all: Use[] = [];
  readonly process: ProcessDefinition;
  readonly #fieldsOf: FieldsOf;
  readonly #unnamed: UnnamedUses | undefined;
  /** The position at which each step begins, by its id. */
  readonly #positions = new Map<string, Position>();
  readonly #writes = new Map<string, Use[]>();
  readonly #byName = new Map<string, Use[]>();
  /** The number of uses before the end of each step. */
  readonly #ends = new Map<Step, number>();

  constructor(flow: Flow, process: ProcessDefinition, fieldsOf: FieldsOf, unnamed?: UnnamedUses) {
    this.#unnamed = unnamed;
    this.process = process;
    this.#fieldsOf = fieldsOf;
    const path: Path = { written: new Set() };
    for (const { id } of flow.starts) this.#note(id.text, 'atEnd', [], path);
    this.#visitAll(withHandlers(flow), [], path);
  }

  of(name: string): readonly Use[] {
    return this.#byName.get(name) ?? [];
  }

  writesOf(name: string): readonly Use[] {
    return this.#writes.get(name) ?? [];
  }

  writtenNames(): readonly string[] {
    return [...this.#writes.keys()].filter((name) => name !== '');
  }

  /** Describes where a use of the name would stand. */
  placed(
    name: string,
    around: readonly Level[],
  ): Pick<Use, 'name' | 'around' | 'holder' | 'mayRace' | 'isInUndo'> {
    const holder = around.findLastIndex((level) =>
      level.step.verb === 'for-each' ? this.#isOwnedBy(level.step, name) : isMessageOf(level, name),
    );
    return {
      name,
      around,
      holder,
      mayRace: around.findLastIndex(isAtOnce) > holder,
      isInUndo: around.some(isUndo),
    };
  }

  /** Whether the runs of the loop each have their own variable of this name. */
  #isOwnedBy(loop: Step, name: string): boolean {
    const scope = runScopesOf(this.process).byLoopId.get(loop.id.text);
    if (scope === undefined || scope.outer.has(name)) return false;
    return scope.own.has(name) || !this.#isGivenTo(loop, name);
  }

  /** A name that only forms or merged results write in a loop is outer if it exists by then (V4 in run-scopes.ts). */
  #isGivenTo(loop: Step, name: string): boolean {
    const begin = this.#positions.get(loop.id.text);
    if (begin === undefined) return false;
    return this.writesOf(name).some((write) => {
      const holder = write.around[write.holder]?.step;
      return !isIn(write, loop) && (holder === undefined || isIn(begin, holder)) && canFollow(write, begin);
    });
  }

  isAfter({ order }: Use, step: Step): boolean {
    return order >= (this.#ends.get(step) ?? 0);
  }

  #visitAll(steps: Steps, around: readonly Level[], path: Path): void {
    for (const step of steps) {
      this.#note(step.id.text, 'beforeRuns', around, path);
      this.#positions.set(step.id.text, { id: step.id.text, order: this.all.length, around });
      if (partsOf(step).length > 0) this.#visitParts(step, around, path);
      else {
        this.#note(step.id.text, 'atBegin', around, path);
        this.#note(step.id.text, 'atEnd', around, path);
      }
      if (step.verb !== 'choose') this.#note(step.id.text, 'afterRuns', around, path);
      this.#ends.set(step, this.all.length);
    }
  }

  #visitParts(step: Step, around: readonly Level[], path: Path): void {
    if (step.verb === 'choose') this.#note(step.id.text, 'afterRuns', around, path);
    const parts = partsOf(step).filter(({ steps }) => !isUndo({ step, steps }));
    const ends = parts.map((part) => this.#visitPart(step, part, around, path));
    const alternatives = ends.filter((_, index) => isOpen(parts[index]?.steps ?? []));
    if (step.verb === 'try' && step.compensation !== null)
      this.#visitPart(step, { id: null, steps: step.compensation.steps }, around, path);
    if (step.verb === 'choose' && step.otherwise === null) alternatives.push({ ...path });
    if (step.verb === 'parallel' && step.until === 'all')
      path.written = new Set(ends.flatMap(({ written }) => [...written]));
    else if (step.verb !== 'for-each') Object.assign(path, common(alternatives));
  }

  #visitPart(step: Step, { id, steps }: FlowPart, outside: readonly Level[], before: Path): Path {
    const around = [...outside, { step, steps }];
    const path = { written: new Set(before.written) };
    if (id !== null) {
      this.#note(id.text, 'atBegin', around, path);
      this.#note(id.text, 'atEnd', around, path);
    }
    this.#visitAll(steps, around, path);
    if (isLoop({ step, steps })) this.#note(step.id.text, 'atEnd', around, path);
    return path;
  }

  #accessesAt(node: FlowNode, stage: keyof NodeAccesses): readonly Access[] {
    const unnamed = (this.#unnamed?.get(node.id) ?? []).filter(
      ({ kind }) => stage === (kind === 'read' ? 'atBegin' : 'atEnd'),
    );
    const named = accessesOf(this.process, node)[stage].flatMap((access) => {
      if (access.path.length > 0 || access.origin?.kind === 'error-report') return access;
      const fields = this.#fieldsOf(node).map((path) => ({
        ...access,
        path,
        isMerged: node.kind !== 'userTask',
      }));
      // A user task writes nothing but the fields of its form.
      if (node.kind === 'userTask' && (fields.length > 0 || node.writesOnlyFields === true)) return fields;
      return [...fields, access];
    });
    return [...unnamed, ...named];
  }

  #note(id: string, stage: keyof NodeAccesses, around: readonly Level[], path: Path): void {
    const node = this.process.nodes.get(id);
    if (node === undefined) return;
    for (const access of this.#accessesAt(node, stage)) {
      const [name = ''] = access.path;
      if (name === 'loopCounter') continue;
      const isSurelyWritten = path.written.has(name) || (!this.#writes.has(name) && path.written.has(''));
      const use = { ...access, ...this.placed(name, around), id, order: this.all.length, isSurelyWritten };
      this.all.push(use);
      getOrAdd(this.#byName, name, () => []).push(use);
      if (isWrite(use)) getOrAdd(this.#writes, name, () => []).push(use);
      if (access.kind === 'write' && access.origin?.kind !== 'error-report') path.written.add(name);
    }
  }
}

/** The handlers of a flow use variables as those of a `try` around all its steps do. */
function withHandlers({ id, name, place, steps, handlers }: Flow): Steps {
  if (handlers === undefined) return steps;
  return [{ verb: 'try', id, isIdGiven: true, name, place, steps, handlers, compensation: null }];
}

/** Returns what is certain after any of the paths. */
function common(paths: readonly Path[]): Partial<Path> {
  const [first] = paths;
  if (first === undefined) return {};
  const names = [...first.written].filter((name) => paths.every(({ written }) => written.has(name)));
  return { written: new Set(names) };
}

export function isWrite({ kind }: Use): boolean {
  return kind !== 'read';
}
