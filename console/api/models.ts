/** Loads the diagrams of deployed processes, and their elements' names. A deployment never changes, so each is loaded once. */
import { get, path } from './client.ts';
import type { ProcessDiagram } from './responses.ts';
import { useLoad, type Resource } from './use-api.ts';

const answers = new Map<string, Promise<unknown>>();

function diagramUrl(deploymentId: string, processId: string): string {
  return path`/sutra/deployments/${deploymentId}/processes/${processId}/diagram`;
}

export function loadOnce(url: string): Promise<unknown> {
  const answer = answers.get(url) ?? get<unknown>(url);
  answers.set(url, answer);
  answer.catch(() => answers.delete(url));
  return answer;
}

function load(url: string): Promise<ProcessDiagram> {
  return loadOnce(url) as Promise<ProcessDiagram>;
}

export function useDiagram(
  deploymentId?: string | null,
  processId?: string | null,
): Resource<ProcessDiagram> {
  const url = deploymentId && processId ? diagramUrl(deploymentId, processId) : null;
  return useLoad(url, () => load(url ?? ''), 'never');
}

/** Loads the diagrams of several processes of a deployment, by their ids. */
export function useDiagrams(
  deploymentId: string,
  processIds: readonly string[],
): ReadonlyMap<string, ProcessDiagram> {
  const loadOne = async (id: string) => [id, await load(diagramUrl(deploymentId, id))] as const;
  const key = [deploymentId, ...processIds].join(' ');
  return new Map(useLoad(key, () => Promise.all(processIds.map(loadOne)), 'never').data);
}

/** Without `processId`, the element is of the page's own process. */
export type NameOf = (elementId: string | null, processId?: string) => string;

/** An element without a name, or of a called process, is shown by its id. */
export function namesOf(diagram: ProcessDiagram | undefined): NameOf {
  const names = new Map(diagram?.elements.map(({ id, name }) => [id, name]));
  return (id) => (id === null ? '' : names.get(id) || id);
}

/** Gives the words of the picture, such as an error's code for an end without a name. Unlike ids, they need not differ. */
export function labelsOf(diagram: ProcessDiagram | undefined): NameOf {
  const labels = new Map(
    diagram?.elements.map(({ id, name, label }) => [id, name && name !== id ? name : label]),
  );
  return (id) => (id === null ? '' : labels.get(id) || id);
}

/** The kinds of elements to which no token can be moved. */
export const NO_MOVE_TARGETS: ReadonlySet<string> = new Set(['startEvent', 'boundaryEvent']);
