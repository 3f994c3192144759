/** Follows a key to its sources: the lists of the loops around its step, and the inputs of the calls in its package. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { sha256 } from '../../../base/sha256.ts';
import type { CompiledExpression } from '../../feel.ts';
import type { FlowNode, ProcessDefinition } from '../../model/model.ts';
import { readsIn } from '../../model/variables/accesses.ts';
import { normalForm } from '../../model/variables/normal-form.ts';
import { expressionsOf, offersAllVariables } from '../../model/variables/reads-and-writes.ts';
import { calledIdsOf } from '../lint/called-processes.ts';
import { passedValue, pathsBehind } from './normal-forms.ts';
import type { Receiver } from './receivers.ts';

/** Each loop and each call has its own normal form, so that a further caller is no change. */
export type KeySources = Readonly<Record<string, string>>;
type Step = Pick<Receiver, 'process' | 'node'>;

/** A key with more sources is taken to depend on all expressions of its package. The number is a guess. */
const MAX_SOURCES = 256;
const packages = new WeakMap<object, { calls: Map<string, Step[]>; hash?: string }>();

export function sourcesOfKey(receiver: Receiver, key: CompiledExpression): KeySources {
  if (receiver.isStart && receiver.source !== null) return {};
  const known = getOrAdd(packages, receiver.processes, () => ({ calls: callsIn(receiver) }));
  const sources: Record<string, string> = {};
  const queue: [Step, readonly (readonly string[])[]][] = [[receiver, readsIn(key).map(({ path }) => path)]];
  for (const [{ process, node }, reads] of queue)
    for (const path of pathsBehind(process, reads)) {
      const loop = loopOf(process, node, path[0]);
      for (const step of loop ? [loop] : (known.calls.get(process.id) ?? [])) {
        const id = [step.process.id, step.node.id, loop ? 'item' : 'input', ...path].join('/');
        if (id in sources) continue;
        const value = passedValue(step.process, loop?.list ?? inputOf(step.node, path[0]), path);
        sources[id] = value.form;
        if (queue.push([step, value.reads]) <= MAX_SOURCES) continue;
        known.hash ??= sha256(normalForm([...receiver.processes.values()].map(expressionsOf))).toString(
          'hex',
        );
        return { all: known.hash };
      }
    }
  return sources;
}

/** A source that is gone may have another id now, so it is compared with the new ones. */
export function hasChangedSource(old: KeySources, next: KeySources): boolean {
  const hasNew = Object.keys(next).some((id) => !(id in old));
  const forms = new Set(Object.values(next));
  return Object.entries(old).some(([id, form]) =>
    id in next ? next[id] !== form : hasNew && form !== '' && !forms.has(form),
  );
}

function callsIn({ processes }: Receiver): Map<string, Step[]> {
  const calls = new Map<string, Step[]>();
  for (const process of processes.values())
    for (const node of process.nodes.values())
      if (node.kind === 'callActivity')
        for (const id of calledIdsOf(node)) getOrAdd(calls, id, () => []).push({ process, node });
  return calls;
}

function loopOf(
  process: ProcessDefinition,
  node?: FlowNode,
  item?: string,
): (Step & { list: CompiledExpression }) | null {
  if (node === undefined) return null;
  const loop = 'loop' in node ? node.loop : null;
  return loop?.kind === 'multiInstance' && loop.itemVariable === item && loop.collection !== null
    ? { process, node, list: loop.collection }
    : loopOf(process, process.nodes.get(node.parentId), item);
}

/** Returns the expression that a call gives a variable, or `same` if it passes the caller's variable of that name. */
export function inputOf(call: FlowNode, variable?: string): CompiledExpression | 'same' | null {
  if (call.kind !== 'callActivity') return null;
  const param = call.params?.findLast(({ name }) => name === variable);
  return param?.expression ?? (call.params === null || offersAllVariables(call) ? 'same' : null);
}
