/** Finds the conditions under which a step runs, to tell whether other senders reach it in another version. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { MAX_DEPTH, PackageFacts } from '../types/package-facts.ts';
import { passedValue } from './normal-forms.ts';

export interface Step {
  readonly process: ProcessDefinition;
  readonly id: string;
}

/** These are the normal forms of conditions that hold together. */
type Conditions = readonly string[];

const cache = new WeakMap<ProcessDefinition, ReadonlyMap<string, Conditions>>();

export class StepConditions {
  /** Advice has its own limit of work, so that it cannot cause a warning. */
  readonly #facts: readonly PackageFacts[];

  constructor(...versions: readonly PackageModel[]) {
    this.#facts = versions.map((each) => new PackageFacts(each));
  }

  /** Tells whether one of `steps` may run when none of `others` does. In a package that is too large, it counts them. */
  runsBeyond(steps: readonly Step[], others: readonly Step[]): boolean {
    const pathsOf = (step: Step) => this.#facts.flatMap((facts) => pathsTo(facts, step));
    const [known, paths] = [others.flatMap(pathsOf), steps.flatMap(pathsOf).map((each) => new Set(each))];
    this.#facts[0]?.spend(paths.length * known.length);
    if (this.#facts.some(({ isExhausted }) => isExhausted)) return steps.length > others.length;
    return paths.some((path) => !known.some((each) => each.every((form) => path.has(form))));
  }
}

/** Returns the conditions for each chain of calls that leads to the step. */
function pathsTo(facts: PackageFacts, { process, id }: Step, inner: readonly string[] = []): Conditions[] {
  if (facts.parts.processes.get(process.id) !== process) return [];
  facts.spend(process.nodes.size);
  if (facts.isExhausted || inner.length > MAX_DEPTH || inner.includes(process.id)) return [];
  const byNode = cache.get(process) ?? conditionsIn(facts, process);
  const own = facts
    .graphOf(process)
    .scopesAround(id)
    .flatMap((each) => byNode.get(each) ?? []);
  const outer = facts
    .callsOf(process)
    .flatMap(([caller, call]) => pathsTo(facts, { process: caller, id: call.id }, [...inner, process.id]));
  return outer.length === 0 ? [own] : outer.map((each) => [...each, ...own]);
}

/** A node has a condition for each choice of which only some branches lead to it. */
function conditionsIn(facts: PackageFacts, process: ProcessDefinition): ReadonlyMap<string, Conditions> {
  const flowsOf = (id: string) =>
    process.nodes.get(id)?.outgoing.flatMap((flow) => process.flows.get(flow) ?? []) ?? [];
  const found = new Map<string, string[]>();
  for (const node of process.nodes.values()) {
    const choiceId = node.kind === 'boundaryEvent' ? node.attachedToId : node.id;
    const flows = [...new Set([node.id, choiceId])].flatMap(flowsOf);
    if (choiceId === node.id && flows.every(({ condition }) => condition === null)) continue;
    facts.spend(flows.length * process.nodes.size);
    if (facts.isExhausted) return found;
    const branches = flows.map(({ sourceId, targetId, condition }) => {
      const reached = new Set([targetId]);
      for (const id of reached)
        if (id !== choiceId) for (const flow of flowsOf(id)) reached.add(flow.targetId);
      return {
        reached,
        form: sourceId === choiceId ? passedValue(process, condition, ['']).form : 'handler',
      };
    });
    for (const id of new Set(branches.flatMap(({ reached }) => [...reached]))) {
      const taken = branches.filter(({ reached }) => reached.has(id)).map(({ form }) => form);
      // The default branch has an empty form, and is taken when no other is.
      const isDefault = taken.includes('');
      const earlier = isDefault
        ? branches
        : branches.slice(
            0,
            branches.findLastIndex(({ reached }) => reached.has(id)),
          );
      const passed = earlier.filter(({ form }) => form !== '' && form !== 'handler' && !taken.includes(form));
      getOrAdd(found, id, () => []).push(
        ...passed.map(({ form }) => `not ${form}`),
        ...(isDefault || taken.length === branches.length ? [] : [taken.join()]),
      );
    }
  }
  cache.set(process, found);
  return found;
}
