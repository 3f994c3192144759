/** Chooses the outgoing sequence flows that a token takes. */
import type { SequenceFlow } from '../../../definitions/model/model.ts';
import { flowHolds } from '../data/evaluate.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';

/**
 * Returns every outgoing flow whose condition holds, or else the default flow. Inclusive gateways and all activities are left
 * this way. BPMN 2.0.2 §13.3.1 and §13.4.3.
 * @throws ElementFailure if there are flows and none can be taken
 */
export function flowsThatHold(
  step: Step,
  token: LiveToken,
  defaultFlowId: string | null,
  outgoing: readonly SequenceFlow[] = token.scope.graph.facts(token.elementId).outgoing,
): readonly SequenceFlow[] {
  if (outgoing.length === 0) return outgoing;
  const taken = outgoing.filter((flow) => flow.id !== defaultFlowId && flowHolds(step, token, flow));
  return taken.length > 0 ? taken : [defaultFlow(outgoing, token, defaultFlowId)];
}

/** The first flow in document order whose condition holds, else the default one. BPMN 2.0.2 §13.4.2. */
export function firstFlowThatHolds(
  step: Step,
  token: LiveToken,
  defaultFlowId: string | null,
): readonly SequenceFlow[] {
  const { outgoing } = token.scope.graph.facts(token.elementId);
  if (outgoing.length === 0) return outgoing;
  const first = outgoing.find((flow) => flow.id !== defaultFlowId && flowHolds(step, token, flow));
  return [first ?? defaultFlow(outgoing, token, defaultFlowId)];
}

function defaultFlow(outgoing: readonly SequenceFlow[], token: LiveToken, id: string | null): SequenceFlow {
  const flow = outgoing.find((candidate) => candidate.id === id);
  if (flow !== undefined) return flow;
  throw new ElementFailure(
    'SUTRA.CORE.NO_FLOW_TAKEN',
    `no condition of an outgoing flow of ${token.elementId} holds, and it has no default flow`,
  );
}
