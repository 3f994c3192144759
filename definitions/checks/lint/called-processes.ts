/** Finds the processes of a package that can take part in one instance. */
import type { CallActivity, ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';

/**
 * Returns the process with its direct and indirect callers and called processes. Returns null if one of them may call a process
 * outside the package.
 */
export function familyOf(
  { processes }: PackageModel,
  process: ProcessDefinition,
): readonly ProcessDefinition[] | null {
  const family = new Set<ProcessDefinition>();
  const pending = [process];
  for (let member = pending.pop(); member !== undefined; member = pending.pop()) {
    if (family.has(member)) continue;
    family.add(member);
    const { id } = member;
    const calledIds = calledBy(member);
    if (calledIds?.every((calledId) => processes.has(calledId)) !== true) return null;
    pending.push(...calledIds.flatMap((calledId) => processes.get(calledId) ?? []));
    pending.push(...[...processes.values()].filter((other) => calledBy(other)?.includes(id) ?? true));
  }
  return [...family];
}

/** Returns null if a called process depends on the data, or on which version of some package is active. */
function calledBy({ nodes }: ProcessDefinition): readonly string[] | null {
  const ids: string[] = [];
  for (const node of nodes.values()) {
    if (node.kind !== 'callActivity') continue;
    if (node.binding !== 'caller' || node.called.kind === 'expression') return null;
    ids.push(...calledIdsOf(node));
  }
  return ids;
}

/** Lists the processes that a call activity names. An expression names none. */
export function calledIdsOf({ called }: CallActivity): readonly string[] {
  switch (called.kind) {
    case 'process':
      return [called.processId];
    case 'expression':
      return [];
    case 'dispatch': {
      const ids = called.cases.map(({ processId }) => processId);
      return called.defaultProcessId === null ? ids : [...ids, called.defaultProcessId];
    }
  }
}
