/** Says how an instance has ended, in the words of its diagrams. */
import type { Instance } from '../api/responses.ts';
import { ElementName, TwoLines } from './values.tsx';

type Ended = Pick<Instance, 'deploymentId' | 'processId' | 'ends'>;

/** Shows the outcome, and below it the other ends that the instance has reached. */
export function Ends({ deploymentId, processId, ends }: Ended) {
  if (ends === null) return <span class="muted">not recorded</span>;
  const [first, ...others] = ends.map((id) => {
    // An end of a called process has that process's id in front.
    const [elementId = id, ownerId = processId] = id.split('/').reverse();
    return <ElementName deploymentId={deploymentId} processId={ownerId} elementId={elementId} />;
  });
  const below = others.length > 0 && others.map((name, at) => [at > 0 && ', ', name]);
  return <TwoLines below={below}>{first ?? '–'}</TwoLines>;
}
