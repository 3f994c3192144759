/**
 * Works out which variables belong to the runs of a loop with `q:loop scope="run"`, as a flow's `for-each` is.
 *
 * V1 A name is outer to the loop if a node outside may have written it before the loop begins. A path that leads back counts
 *    for nothing, so the answer follows the order in which a flow is read.
 * V2 Any other name that a node inside writes is the run's own.
 * V3 The model does not name all variables: a caller or a person may give any. A name that is read after such a write, and
 *    before any other, is taken to come from there, unless it is declared `perRun`.
 * V4 For a name that is neither outer nor own, the core decides: it is outer if it exists outside when it is written.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { enclosingIdsOf } from '../compensation.ts';
import { isActivity, type FlowNode, type MultiInstanceLoop, type ProcessDefinition } from '../model.ts';
import { linkTargetsOf } from '../paths.ts';
import { accessesOf, readsWhileWaiting, type Access } from './accesses.ts';
import { readsAndWrites, takesAnyVariables } from './reads-and-writes.ts';

export interface RunScope {
  readonly own: ReadonlySet<string>;
  readonly outer: ReadonlySet<string>;
  /** These names are in `outer` by V3, and nothing writes them or nothing outside uses them. So the core decides (V4). */
  readonly assumed: ReadonlySet<string>;
}

/** A node reads a name that belonged to the runs of a loop which has ended. */
export interface LateRead {
  readonly node: FlowNode;
  readonly access: Access;
  readonly loopId: string;
  /** The name stands in an alias, or in a condition for which the node waits. */
  readonly isWaiting?: true;
}

export interface RunScopes {
  readonly byLoopId: ReadonlyMap<string, RunScope>;
  readonly lateReads: readonly LateRead[];
}

const known = new WeakMap<ProcessDefinition, RunScopes>();

export function runScopesOf(process: ProcessDefinition): RunScopes {
  return getOrAdd(known, process, () => findRunScopes(process));
}

function findRunScopes(process: ProcessDefinition): RunScopes {
  const loopIds = [...process.nodes.values()].flatMap((node) =>
    node.kind === 'subProcess' && node.loop?.kind === 'multiInstance' && node.loop.hasOwnVariables === true
      ? [node.id]
      : [],
  );
  return loopIds.length === 0
    ? { byLoopId: new Map(), lateReads: [] }
    : new ScopeSearch(process, loopIds).run();
}

/** Returns the id of the innermost loop around the node that is known to own the name, or else that of the process. */
export function ownerOf(process: ProcessDefinition, nodeId: string, name: string): string {
  const { byLoopId } = runScopesOf(process);
  return enclosingIdsOf(process, nodeId).find((id) => byLoopId.get(id)?.own.has(name)) ?? process.id;
}

/** The process, or one run of a loop. */
interface Scope {
  readonly parent: Scope | null;
  readonly depth: number;
  readonly own: Set<string>;
  readonly outer: Set<string>;
  /** This is `Facts.openDepth` at the beginning of the loop. */
  readonly openDepth: number;
  /** Neither this loop nor one around it has several runs at once. */
  readonly isAlone: boolean;
}

/** What may have happened on the way to a node. */
class Facts {
  readonly written = new Set<string>();
  /** Each name that has ended with a loop, and the id of that loop. */
  readonly ended = new Map<string, string>();
  /** These names of `ended` have been written again. */
  readonly renewed = new Set<string>();
  /** The depth of the innermost scope that may have variables of any name (V3), or -1. */
  openDepth = -1;

  loopThatEnded(name: string): string | undefined {
    return this.renewed.has(name) ? undefined : this.ended.get(name);
  }

  add({ written, ended, renewed, openDepth }: Facts): this {
    for (const name of written) this.written.add(name);
    for (const [name, loopId] of ended) this.ended.set(name, loopId);
    for (const name of renewed) this.renewed.add(name);
    this.openDepth = Math.max(this.openDepth, openDepth);
    return this;
  }
}

class ScopeSearch {
  readonly #process: ProcessDefinition;
  readonly #loopIds: ReadonlySet<string>;
  readonly #scopes = new Map<string, Scope>();
  readonly #written = new Set<string>();
  /** The scopes in which each name is read or written. */
  readonly #users = new Map<string, Set<Scope>>();
  readonly #lateReads: LateRead[] = [];

  constructor(process: ProcessDefinition, loopIds: readonly string[]) {
    this.#process = process;
    this.#loopIds = new Set(loopIds);
  }

  run(): RunScopes {
    const { children, variables } = this.#process;
    const facts = new Facts();
    const own = new Set<string>();
    for (const { name, isPerRun } of variables.values()) (isPerRun ? own : facts.written).add(name);
    if (takesAnyVariables(this.#process)) facts.openDepth = 0;
    this.#walk(children, facts, {
      parent: null,
      depth: 0,
      own,
      outer: new Set(),
      openDepth: -1,
      isAlone: true,
    });
    // A one-by-one loop may be meant to change a variable that the caller gave and will read (V4).
    for (const scope of [...this.#scopes.values()].reverse()) {
      if (!scope.isAlone || scope.openDepth < 0) continue;
      for (const name of scope.own) if (!isOwnAround(scope, name)) scope.own.delete(name);
    }
    const byLoopId = [...this.#scopes].map(([id, scope]) => {
      const isOnlyInside = (name: string): boolean =>
        !variables.has(name) && [...(this.#users.get(name) ?? [])].every((user) => isWithin(user, scope));
      const assumed = new Set(
        [...scope.outer].filter((name) => !this.#written.has(name) || isOnlyInside(name)),
      );
      return [id, { own: scope.own, outer: scope.outer, assumed }] as const;
    });
    return { byLoopId: new Map(byLoopId), lateReads: this.#lateReads };
  }

  /** Visits the nodes of a process or sub-process, each after those that lead to it. Returns the facts of all its paths. */
  #walk(ids: readonly string[], before: Facts, scope: Scope): Facts {
    const arriving = new Map<string, Facts>();
    const all = new Facts().add(before);
    for (const node of inOrder(this.#process, ids)) {
      const facts = arriving.get(node.id) ?? new Facts().add(before);
      arriving.delete(node.id);
      this.#visit(node, facts, scope);
      const next = successorsOf(this.#process, node);
      if (next.length === 0 && !(isActivity(node) && node.isForCompensation)) all.add(facts);
      for (const [index, id] of next.entries()) {
        const joined = arriving.get(id)?.add(facts);
        arriving.set(id, joined ?? (index === 0 ? facts : new Facts().add(facts)));
      }
    }
    return all;
  }

  #visit(node: FlowNode, facts: Facts, scope: Scope): void {
    const { beforeRuns, atBegin, atEnd, afterRuns } = accessesOf(this.#process, node);
    // Undo steps run later, so a name that they read may be one that a later step writes.
    if (isActivity(node) && node.isForCompensation) facts.openDepth = scope.depth;
    if (node.kind === 'parallelGateway')
      for (const name of facts.ended.keys()) if (facts.written.has(name)) facts.renewed.add(name);
    this.#note(node, beforeRuns, facts, scope);
    const run = this.#loopIds.has(node.id) ? this.#openRun(node, facts, scope) : { facts, scope };
    this.#note(node, atBegin, run.facts, run.scope);
    if (node.kind === 'subProcess') run.facts.add(this.#walk(node.children, run.facts, run.scope));
    this.#note(node, atEnd, run.facts, run.scope);
    for (const access of readsWhileWaiting(node)) {
      const loopId = facts.loopThatEnded(access.path[0] ?? '');
      if (loopId !== undefined) this.#lateReads.push({ node, access, loopId, isWaiting: true });
    }
    if (run.scope !== scope) {
      for (const name of run.scope.outer) facts.written.add(name);
      for (const name of run.scope.own) if (!facts.written.has(name)) facts.ended.set(name, node.id);
      for (const [name, loopId] of run.facts.ended) if (!facts.ended.has(name)) facts.ended.set(name, loopId);
    }
    this.#note(node, afterRuns, facts, scope);
  }

  #openRun(node: FlowNode, before: Facts, parent: Scope): { facts: Facts; scope: Scope } {
    const own = new Set(readsAndWrites(node).locals.filter((name) => name !== 'loopCounter'));
    const outer = new Set([...before.written].filter((name) => !own.has(name)));
    const isAlone = parent.isAlone && isActivity(node) && !hasRunsAtOnce(node.loop);
    const scope = { parent, depth: parent.depth + 1, own, outer, openDepth: before.openDepth, isAlone };
    this.#scopes.set(node.id, scope);
    for (const name of own) getOrAdd(this.#users, name, () => new Set<Scope>()).add(scope);
    const facts = new Facts().add(before);
    for (const name of own) noteWrite(name, facts, scope);
    return { facts, scope };
  }

  #note(node: FlowNode, accesses: readonly Access[], facts: Facts, scope: Scope): void {
    for (const access of accesses) {
      const [name] = access.path;
      // Any handler may get variables with its error, but so few do that this would blur every later loop.
      if (name === undefined && access.origin?.kind !== 'error-report') facts.openDepth = scope.depth;
      if (name === undefined || name === 'loopCounter') continue;
      getOrAdd(this.#users, name, () => new Set<Scope>()).add(scope);
      const loopId = facts.loopThatEnded(name);
      if (access.kind !== 'write' && loopId !== undefined) this.#lateReads.push({ node, access, loopId });
      else if (access.kind !== 'write' && access.isDoubtful !== true && !this.#isPerRun(name))
        noteRead(name, facts, scope);
      if (access.kind === 'read') continue;
      noteWrite(name, facts, scope);
      this.#written.add(name);
    }
  }

  #isPerRun(name: string): boolean {
    return this.#process.variables.get(name)?.isPerRun === true;
  }
}

export function hasRunsAtOnce(loop: MultiInstanceLoop | { readonly kind: 'standard' } | null): boolean {
  return loop?.kind === 'multiInstance' && !loop.isSequential && loop.maxActiveRuns !== 1;
}

function noteWrite(name: string, facts: Facts, scope: Scope): void {
  if (!facts.written.has(name) && !scope.outer.has(name)) scope.own.add(name);
  if (facts.ended.has(name)) facts.renewed.add(name);
  facts.written.add(name);
}

/** Applies V3. */
function noteRead(name: string, facts: Facts, scope: Scope): void {
  if (facts.written.has(name) || facts.openDepth < 0) return;
  for (let run: Scope | null = scope; run !== null && run.depth > facts.openDepth; run = run.parent) {
    if (run.own.has(name)) break;
    run.outer.add(name);
  }
  facts.written.add(name);
}

function isWithin(scope: Scope, outer: Scope): boolean {
  return scope === outer || (scope.parent !== null && isWithin(scope.parent, outer));
}

function isOwnAround({ parent }: Scope, name: string): boolean {
  return parent !== null && (parent.own.has(name) || isOwnAround(parent, name));
}

function successorsOf({ flows }: ProcessDefinition, node: FlowNode): readonly string[] {
  return [
    ...node.outgoing.flatMap((id) => flows.get(id)?.targetId ?? []),
    ...(isActivity(node) ? node.boundaryEventIds : []),
    ...('triggers' in node ? node.triggers : []).flatMap((each) =>
      each.kind === 'compensation' ? (each.handlerId ?? []) : [],
    ),
    ...linkTargetsOf(node),
  ];
}

/** Sorts nodes in reverse postorder. The search has its own stack, because a path can be very long. */
function inOrder(process: ProcessDefinition, ids: readonly string[]): readonly FlowNode[] {
  const nodes = ids.flatMap((id) => process.nodes.get(id) ?? []);
  const stack = nodes.filter(({ incoming }) => incoming.length === 0);
  const [begun, done] = [new Set<FlowNode>(), new Set<FlowNode>()];
  for (let node = stack.pop(); node !== undefined; node = stack.pop()) {
    if (begun.has(node)) {
      done.add(node);
      continue;
    }
    begun.add(node);
    const next = successorsOf(process, node).flatMap((id) => process.nodes.get(id) ?? []);
    stack.push(node, ...next.filter((each) => !begun.has(each)));
  }
  return [...done].reverse();
}
