/**
 * Finds a call or send that is not harmless, and that can follow a step: in its own process, in a later run of a loop, in undo steps,
 * in a called process or in a caller.
 *
 * Conditions are ignored. The handlers around the first step count only for what a later step throws by its model, because any other
 * event could as well come after a call has succeeded.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { catchesCompensation } from '../../model/calls/undoable-calls.ts';
import { endedScopeOf, exitOf } from '../../model/exits.ts';
import { isActivity, isEventSubProcess, type FlowNode, type ThrowDefinition } from '../../model/model.ts';
import { successorsOf } from '../../model/paths.ts';
import { errorOfLoop } from '../lint/boundary-hosts.ts';
import { calledIdsOf } from '../lint/called-processes.ts';
import { boundariesOf, locate, type Located } from './located.ts';
import type { PackageSteps } from './package-steps.ts';
import { undoersOf, undoneIdsOf, undoStepsOf } from './undo-paths.ts';

/**
 * A token `enters` a node, `endsRun` of it, and `leaves` it. The last two differ only for a loop.
 * With `runs` and `undoes`, the search looks only inside the node, at all its steps or at its undo steps.
 */
type Phase = 'enters' | 'endsRun' | 'leaves' | 'runs' | 'undoes';
type Position = readonly [Phase, Located];
type Visited = Map<FlowNode, Set<Phase>>;

export class LaterRequests {
  readonly #steps: PackageSteps;
  /** No request follows these positions. So all searches that find none take linear time together. */
  readonly #fruitless: Visited = new Map();

  constructor(steps: PackageSteps) {
    this.#steps = steps;
  }

  /** Returns the nearest such step from a node on. A call of a process outside the package counts as one. */
  from(first: Located): Located | null {
    const visited: Visited = new Map();
    const pending: Position[] = [['enters', first]];
    for (const [phase, each] of pending) {
      const { node } = each;
      if (this.#fruitless.get(node)?.has(phase) === true || visited.get(node)?.has(phase) === true) continue;
      getOrAdd(visited, node, () => new Set()).add(phase);
      if ((phase === 'enters' || phase === 'runs') && this.#mayHaveEffect(each)) return each;
      for (const next of this.#after(phase, each)) pending.push(next);
    }
    for (const [node, phases] of visited)
      for (const phase of phases) getOrAdd(this.#fruitless, node, () => new Set()).add(phase);
    return null;
  }

  #mayHaveEffect(each: Located): boolean {
    const { node } = each;
    if (node.kind !== 'callActivity') return this.#steps.requestAt(each) !== null;
    return node.called.kind === 'expression' || this.#steps.calledBy(node).length < calledIdsOf(node).length;
  }

  #after(phase: Phase, each: Located): readonly Position[] {
    switch (phase) {
      case 'enters':
        return this.#afterEntering(each);
      case 'endsRun':
        return [['leaves', each], ...at('enters', runsAgain(each.node) ? [each] : [])];
      case 'leaves':
        return this.#afterLeaving(each);
      case 'runs':
        return at('runs', this.#inside(each));
      case 'undoes':
        return [...at('runs', undoStepsOf(each)), ...at('undoes', this.#inside(each))];
    }
  }

  #inside({ process, node }: Located): readonly Located[] {
    if (node.kind === 'subProcess') return locate(process, node.children);
    if (node.kind !== 'callActivity') return [];
    return this.#steps.calledBy(node).flatMap((called) => locate(called, called.children));
  }

  #afterEntering(each: Located): readonly Position[] {
    const { process, node } = each;
    if (node.kind === 'endEvent' || node.kind === 'intermediateThrowEvent') {
      const thrown = node.results.flatMap((result) => this.#afterThrowing(each, result));
      return node.results.some(endsPath) ? thrown : [...thrown, ['leaves', each]];
    }
    const codes = 'throws' in node ? node.throws.map(({ errorCode }) => errorCode) : [];
    const handlers = [
      ...boundariesOf(each).filter((event) => !catchesCompensation(event.node)),
      ...codes.flatMap((code) => this.#steps.catchersOf(each, 'error', code)),
    ];
    if (node.kind !== 'subProcess') return [['runs', each], ['leaves', each], ...at('enters', handlers)];
    const { variant, start, eventSubProcessIds, loop } = node;
    const firstIds = variant.kind === 'event' ? [variant.startEventId] : start;
    const inner = [...(variant.kind === 'adHoc' ? variant.launchableIds : firstIds), ...eventSubProcessIds];
    const mayBeSkipped = firstIds.length === 0 || loop !== null;
    return [
      ...at('enters', [...locate(process, inner), ...handlers]),
      ...at('leaves', mayBeSkipped ? [each] : []),
    ];
  }

  #afterThrowing(each: Located, result: ThrowDefinition): readonly Position[] {
    const { process, node } = each;
    if (result.kind === 'error' || result.kind === 'escalation') {
      const written = result.kind === 'error' ? result.errorCode : result.escalationCode;
      const code = written === '' || result.computedCode !== undefined ? null : written;
      return at('enters', this.#steps.catchersOf(each, result.kind, code));
    }
    if (result.kind === 'compensation') return at('undoes', locate(process, undoneIdsOf(each, result)));
    if (result.kind !== 'cancel')
      return result.kind === 'terminate' && !result.isAll ? this.#afterEnd(each) : [];
    const transaction = locate(process, [node.parentId]);
    return [...at('undoes', transaction), ...at('enters', transaction.flatMap(boundariesOf))];
  }

  #afterLeaving(each: Located): readonly Position[] {
    const { process, node } = each;
    const limit = errorOfLoop(node);
    const caught = at('enters', limit === undefined ? [] : this.#steps.catchersOf(each, 'error', limit));
    const next = locate(process, successorsOf(process, node));
    if (next.length > 0) return [...at('enters', next), ...caught];
    const undoers = undoersOf(each);
    if (undoers !== null) return at('leaves', undoers);
    const start = isEventSubProcess(node) ? process.nodes.get(node.variant.startEventId) : undefined;
    return start?.kind === 'startEvent' && !start.isInterrupting ? [] : [...this.#afterEnd(each), ...caught];
  }

  #afterEnd({ process, node }: Located): readonly Position[] {
    const ended = process.nodes.get(endedScopeOf(process, node));
    if (ended === undefined) return at('endsRun', this.#steps.callersOf(process));
    return [[exitOf(node)?.scope === 'loop' ? 'leaves' : 'endsRun', { process, node: ended }]];
  }
}

function at(phase: Phase, nodes: readonly Located[]): readonly Position[] {
  return nodes.map((each) => [phase, each]);
}

function endsPath({ kind }: ThrowDefinition): boolean {
  return kind === 'error' || kind === 'terminate' || kind === 'cancel';
}

/** The runs of a parallel loop do not follow each other. */
function runsAgain(node: FlowNode): boolean {
  const loop = isActivity(node) ? node.loop : null;
  return loop !== null && (loop.kind === 'standard' || loop.isSequential);
}
