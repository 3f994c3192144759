/**
 * The parts of the scenarios' models.
 *
 * A scope is a list of chains, and a chain is a list of nodes that flows connect. In a chain, `'=…'` is the condition of the next
 * flow, and `'else'` makes that flow the default. Any other string is the id of a node, whose kind follows from its beginning:
 * `start`, `end`, `xor`, `or`, `and`, `race` (an event-based gateway) and `U` (a user task). Otherwise it is a job of that type.
 *
 * | option                   | gives the node                                                         |
 * | ------------------------ | ---------------------------------------------------------------------- |
 * | `in`, `out`              | mappings, by their targets                                             |
 * | `each`, `inTurn`         | a loop over a collection, with the variable `item`; a sequential one   |
 * | `collect`, `until`       | the loop's output element, collected in `results`; its completion      |
 * | `type`, `retries`        | a job, and `headers` gives it headers                                  |
 * | `listen`, `taskListen`   | execution listeners and task listeners, each as `'event type'`         |
 * | `assign`, `asJob`        | a user task's assignment; no `zeebe:userTask`                          |
 * | `active`, `done`         | an ad hoc sub-process's settings; its completion condition             |
 * | `ext`, `raw`, `inside`   | XML among its extensions, before its loop, and after its children      |
 */
import { tag } from './xml.ts';

export const node = (kind) => (id, options) => ({ kind, id, ...options });

export const job = (id, options) => node('serviceTask')(id, { type: id, ...options });
export const user = node('userTask');
export const receive = node('receiveTask');
export const script = (id, expression, resultVariable, options) =>
  node('scriptTask')(id, { ext: tag('zeebe:script', { expression, resultVariable }), ...options });
export const rule = (id, decisionId, resultVariable, options) =>
  node('businessRuleTask')(id, {
    ext: tag('zeebe:calledDecision', { decisionId, resultVariable }),
    ...options,
  });
export const callOf = (id, processId, flags, options) =>
  node('callActivity')(id, { ext: tag('zeebe:calledElement', { processId, ...flags }), ...options });
export const sub = (id, chains, options) => node('subProcess')(id, { chains, ...options });
export const adHoc = (id, chains, options) => node('adHocSubProcess')(id, { chains, ...options });

export const message = (name, key = '=key') => ({ kind: 'message', name, key });
/** A message without a correlation key, as a process's start event has it. */
export const opens = (name) => ({ kind: 'message', name });
export const signal = (name) => ({ kind: 'signal', name });
export const error = (code) => ({ kind: 'error', code });
export const escalation = (code) => ({ kind: 'escalation', code });
export const timer = (value, form = 'timeDuration') => ({ kind: 'timer', value, form });
export const when = (value) => ({ kind: 'conditional', value });
export const compensate = (activityRef) => ({ kind: 'compensate', activityRef });
export const terminate = { kind: 'terminate' };
/** Makes an event non-interrupting. */
export const keeps = (event) => ({ ...event, keeps: true });

export const begins = (event, options) =>
  node('startEvent')('start', { event, ...options, attributes: { isInterrupting: event?.keeps && false } });
export const waits = (id, event, options) => node('intermediateCatchEvent')(id, { event, ...options });
export const throws = (id, event, options) => node('intermediateThrowEvent')(id, { event, ...options });
export const ends = (id, event, options) => node('endEvent')(id, { event, ...options });
/** A boundary event, with an id such as `on_A_timer`. The option `n` tells two of one kind apart. */
export const on = (hostId, event, options) =>
  node('boundaryEvent')(`on_${hostId}_${event.kind}${options?.n ?? ''}`, {
    event,
    ...options,
    attributes: { attachedToRef: hostId, cancelActivity: event.keeps && false },
  });

/** A chain from the scope's start event to its end event. */
export const line = (...nodes) => ['start', ...nodes, 'end'];
/** The chains of parallel branches. */
export const fork = (...branches) => [['start', 'and'], ...branches.map((branch) => ['and', ...branch])];

/** The chain of an event sub-process. Its option `more` has further chains inside it. */
export const eventSub = (id, event, rest, options = {}) => [
  sub(id, [[begins(event), ...rest], ...(options.more ?? [])], {
    attributes: { triggeredByEvent: true },
    ...options,
  }),
];

/** An event sub-process that runs the job `B` for each message `m`. */
export const noting = (options) => eventSub('E', keeps(message('m')), ['B', 'end'], options);

/** The chain of a compensation handler, which is a node or the type of a job. */
export function undo(hostId, handler) {
  const activity = typeof handler === 'string' ? job(handler) : handler;
  return [on(hostId, compensate(), { handler: { ...activity, attributes: { isForCompensation: true } } })];
}

/** These options give a node an input mapping that fails while `x` is null. */
export const guard = { in: { y: '=assert(x, x != null)' } };
