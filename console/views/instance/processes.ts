/** The elements of an instance's own process and of those that it has called, which may have the same ids. */
import { path } from '../../api/client.ts';
import { useDiagrams, type NameOf } from '../../api/models.ts';
import type { DeploymentDetail, HistoryEntry, InstanceDetail, ProcessDiagram } from '../../api/responses.ts';
import { useApi } from '../../api/use-api.ts';

/** `isHidden` says that only the compiler needs the element, so the picture has no shape for it. */
type Element = ProcessDiagram['elements'][number] & { readonly isHidden: boolean };

export interface Processes {
  readonly elementOf: (elementId: string | null, processId?: string) => Element | undefined;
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
  const elements = new Map<string, Element>();
  for (const [processId, diagram] of diagrams) {
    const hiddenIds = new Set(diagram.picture?.shapes.flatMap(({ elementIds }) => elementIds.slice(1)));
    for (const element of diagram.elements)
      elements.set(`${processId} ${element.id}`, { isHidden: hiddenIds.has(element.id), ...element });
  }
  const elementOf: Processes['elementOf'] = (elementId, processId = ownId) =>
    elements.get(`${processId} ${elementId ?? ''}`);
  const nameOf: NameOf = (elementId, processId = ownId) => {
    if (elementId === null) return '';
    const name = elementOf(elementId, processId)?.name || elementId;
    return processId === ownId ? name : `${diagrams.get(processId)?.name ?? processId} › ${name}`;
  };
  return { elementOf, nameOf };
}

/** Returns the id of the process that runs in a scope. */
export function processIn(instance: InstanceDetail, scopeId: number | null | undefined): string {
  const scope = instance.scopes.find(({ id }) => id === scopeId);
  return scope === undefined
    ? instance.processId
    : (scope.called?.processId ?? processIn(instance, scope.parentId));
}
