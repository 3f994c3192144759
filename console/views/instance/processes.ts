/** The names of the elements of an instance's own process and of those that it has called, which may have the same ids. */
import type { HistoryEntry } from '../../../history/shown-entries.ts';
import { path } from '../../api/client.ts';
import { labelsOf, useDiagrams, type NameOf } from '../../api/models.ts';
import type { DeploymentDetail, InstanceDetail, ProcessDiagram } from '../../api/responses.ts';
import { useApi } from '../../api/use-api.ts';

export interface Processes {
  /** An element of a called process has that process's name before its own. */
  readonly nameOf: NameOf;
}

/** The processes of other modules are shown by their ids, because the operator may not be allowed to read them. */
export function useProcesses(
  instance: InstanceDetail,
  own: ProcessDiagram | undefined,
  entries: readonly HistoryEntry[],
): Processes {
  const { deploymentId, processId: ownId, scopes } = instance;
  const calledIds = new Set([
    ...scopes.flatMap(({ called }) => called?.processId ?? []),
    ...entries.flatMap(({ calledProcessId }) => calledProcessId ?? []),
  ]);
  const url = calledIds.size === 0 ? null : path`/sutra/deployments/${deploymentId}`;
  const deployedIds = useApi<DeploymentDetail>(url, 'never').data?.processes?.map(({ id }) => id) ?? [];
  const diagrams = new Map(
    useDiagrams(
      deploymentId,
      deployedIds.filter((id) => calledIds.has(id)),
    ),
  );
  if (own !== undefined) diagrams.set(ownId, own);
  const names = new Map([...diagrams].map(([processId, diagram]) => [processId, labelsOf(diagram)]));
  const nameOf: NameOf = (elementId, processId = ownId) => {
    if (elementId === null) return '';
    const name = names.get(processId)?.(elementId) ?? elementId;
    return processId === ownId ? name : `${diagrams.get(processId)?.name ?? processId} › ${name}`;
  };
  return { nameOf };
}

/** Returns the id of the process that runs in a scope. */
export function processIn(instance: InstanceDetail, scopeId: number | null | undefined): string {
  const scope = instance.scopes.find(({ id }) => id === scopeId);
  return scope === undefined
    ? instance.processId
    : (scope.called?.processId ?? processIn(instance, scope.parentId));
}
