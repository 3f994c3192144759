/** The `activityType` of a flow node. Source: Camunda 7, `org.camunda.bpm.engine.ActivityTypes`. */
import type { FlowNode } from '../../../../definitions/model/model.ts';

/** Camunda's activity types, by the kind of the node and then by the kind of its first event definition. */
const EVENT_TYPES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  startEvent: {
    timer: 'startTimerEvent',
    message: 'messageStartEvent',
    signal: 'signalStartEvent',
    escalation: 'escalationStartEvent',
    compensation: 'compensationStartEvent',
    error: 'errorStartEvent',
    conditional: 'conditionalStartEvent',
  },
  boundaryEvent: {
    timer: 'boundaryTimer',
    message: 'boundaryMessage',
    signal: 'boundarySignal',
    compensation: 'compensationBoundaryCatch',
    error: 'boundaryError',
    escalation: 'boundaryEscalation',
    cancel: 'cancelBoundaryCatch',
    conditional: 'boundaryConditional',
  },
  intermediateCatchEvent: {
    message: 'intermediateMessageCatch',
    timer: 'intermediateTimer',
    link: 'intermediateLinkCatch',
    signal: 'intermediateSignalCatch',
    conditional: 'intermediateConditional',
  },
  intermediateThrowEvent: {
    none: 'intermediateNoneThrowEvent',
    signal: 'intermediateSignalThrow',
    compensation: 'intermediateCompensationThrowEvent',
    message: 'intermediateMessageThrowEvent',
    escalation: 'intermediateEscalationThrowEvent',
  },
  endEvent: {
    none: 'noneEndEvent',
    error: 'errorEndEvent',
    cancel: 'cancelEndEvent',
    terminate: 'terminateEndEvent',
    message: 'messageEndEvent',
    signal: 'signalEndEvent',
    compensation: 'compensationEndEvent',
    escalation: 'escalationEndEvent',
  },
  subProcess: { adHoc: 'adHocSubProcess', transaction: 'transaction' },
};

/** Camunda represents a whole loop as an activity, whose id is the looping activity's id plus this suffix. */
export const LOOP_SUFFIX = '#multiInstanceBody';

export interface ActivityFacts {
  readonly activityId: string;
  readonly activityName: string | null;
  readonly activityType: string;
}

export function activityFacts(node: FlowNode, isLoop: boolean): ActivityFacts {
  if (isLoop)
    return { activityId: node.id + LOOP_SUFFIX, activityName: null, activityType: 'multiInstanceBody' };
  const [event] =
    'triggers' in node
      ? node.triggers
      : node.kind === 'endEvent' || node.kind === 'intermediateThrowEvent'
        ? node.results
        : [];
  const variant = node.kind === 'subProcess' ? node.variant.kind : (event?.kind ?? 'none');
  return {
    activityId: node.id,
    activityName: node.name,
    activityType: EVENT_TYPES[node.kind]?.[variant] ?? node.kind,
  };
}
