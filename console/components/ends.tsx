/** Says how an instance has ended, in the words of its diagrams. */
import { labelsOf, useDiagrams } from '../api/models.ts';
import type { Instance, ProcessDiagram } from '../api/responses.ts';
import { ElementName, TwoLines } from './values.tsx';

type Ended = Pick<Instance, 'deploymentId' | 'processId' | 'ends'>;

/** Shows the outcome, and below it the other ends that the instance has reached. */
export function Ends({ deploymentId, processId, ends }: Ended) {
  if (ends === null) return <span class="muted">not recorded</span>;
  const [first, ...others] = ends.map((id) => {
    const { elementId, calledId } = partsOf(id);
    return (
      <ElementName deploymentId={deploymentId} processId={calledId ?? processId} elementId={elementId} />
    );
  });
  const below = others.length > 0 && others.map((name, at) => [at > 0 && ', ', name]);
  return <TwoLines below={below}>{first ?? '–'}</TwoLines>;
}

/** Names the ends that an instance of the process can list. An end of a called process has that process's name before its own. */
export function useEndNames(deploymentId: string, diagram: ProcessDiagram): (id: string) => string {
  const calledIds = new Set(diagram.ends.flatMap((id) => partsOf(id).calledId ?? []));
  const diagrams = useDiagrams(deploymentId, [...calledIds]);
  return (id) => {
    const { elementId, calledId } = partsOf(id);
    if (calledId === undefined) return labelsOf(diagram)(id);
    const called = diagrams.get(calledId);
    return `${called?.name ?? calledId} › ${labelsOf(called)(elementId)}`;
  };
}

/** An end of a called process has that process's id in front. */
function partsOf(id: string): { elementId: string; calledId: string | undefined } {
  const [elementId = id, calledId] = id.split('/').reverse();
  return { elementId, calledId };
}
