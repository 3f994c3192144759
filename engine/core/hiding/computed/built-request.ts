/** Tells the search for secrets which evaluations build a call's request, since a channel's expressions do not know their call. */
import type { ParamDefinition } from '../../../../definitions/model/messaging.ts';
import type { LiveToken } from '../../state/live-state.ts';
import type { Step } from '../../state/step.ts';

export type Site = Pick<LiveToken, 'scope' | 'elementId'>;

interface Call {
  readonly token: LiveToken;
  readonly params: readonly ParamDefinition[];
}

const callsOfSteps = new WeakMap<Step, Call>();

export function buildingRequest<Request>(step: Step, call: Call, build: () => Request): Request {
  if (!call.token.scope.writes.hasSecrets) return build();
  callsOfSteps.set(step, call);
  try {
    return build();
  } finally {
    callsOfSteps.delete(step);
  }
}

export function callBeingBuilt(step: Step): Call | undefined {
  return callsOfSteps.get(step);
}

export function paramsAt({ scope, elementId }: Site): readonly ParamDefinition[] {
  const node = scope.graph.process.nodes.get(elementId);
  return (node && 'params' in node && node.params) || [];
}
