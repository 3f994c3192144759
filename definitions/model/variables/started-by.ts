/** The variables of `started-by`. Only the engine writes them, at the start, so that `excluded-users` can rely on them. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { ProcessDefinition } from '../model.ts';

const known = new WeakMap<ProcessDefinition, readonly string[]>();

export function startedByNamesOf(process: ProcessDefinition): readonly string[] {
  return getOrAdd(known, process, () =>
    [...process.nodes.values()].flatMap(
      (node) => (node.kind === 'startEvent' && node.request?.startedBy) || [],
    ),
  );
}
