/**
 * Marks what comes into an instance: answers, messages and signals.
 *
 * A1 If a request held a secret, its answer is hidden whole, apart from the fields that the channel's schema shows.
 * A2 A message or signal of the engine's own has the marks of its sender.
 * A3 Any other is hidden whole once the instance has given a secret away, because it may be a callback.
 */
import { isContext, type Value } from '../../../definitions/data/values/value.ts';
import type { TurnBudget } from '../../../definitions/feel.ts';
import type { FlowNode, SourceDefinition } from '../../../definitions/model/model.ts';
import { receiverOfAnswer, type Receiver } from '../data/take-answer.ts';
import { redactedMark } from '../messages/redactions.ts';
import { channelsAt } from '../semantics/send.ts';
import type { InboundMessage } from '../state/inbound-message.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import type { Mark, Secrets } from './mark-types.ts';
import { CLEAN, flattened, hidden, hiddenBy, join, showingFields, UNKNOWN } from './mark.ts';
import { markMerged, markOfVariable, markPath, openMarks } from './scope-marks.ts';

/** A call that waits, or was interrupted. */
type Call = Pick<WaitOf<'call'>, 'channel' | 'secret'>;

/** Returns the secret that the call's request has held, or null. */
export function secretOfCall({ writes }: LiveScope, { secret }: Pick<Call, 'secret'>): string | null {
  return writes.marks?.isAll === true ? UNKNOWN : (secret ?? null);
}

/** Marks the variables that an answer will write (A1), and returns it with its marks. */
export function markedAnswer(
  step: Step,
  scope: LiveScope,
  node: FlowNode,
  call: Call,
  message: InboundMessage,
): InboundMessage {
  const source = 'responseSource' in node ? node.responseSource : null;
  if (scope.writes.marks === null && message.secrets === undefined) return message;
  const secret = secretOfCall(scope, call);
  const shows = channelsAt(step, scope)?.definitionOf?.(call.channel)?.shows;
  const isEcho = message.isEcho === true && message.secrets !== undefined;
  const body = isEcho ? CLEAN : showingFields(hidden(secret), shows);
  const receiver = 'implementation' in node ? receiverOfAnswer(node, message) : 'merged';
  return received(step.budget, scope, source, message, { body, headers: secret, receiver });
}

/** Marks the variables that a message will write (A2, A3), and returns it with its marks. */
export function markedMessage(
  budget: TurnBudget,
  scope: LiveScope,
  source: SourceDefinition | null,
  message: InboundMessage,
): InboundMessage {
  if (scope.writes.marks === null && message.secrets === undefined) return message;
  const secret = message.secrets === undefined ? (scope.writes.marks?.givenAway ?? null) : null;
  const isMerged = source?.mergesPayload === true && isContext(message.payload);
  const receiver = isMerged ? 'merged' : { name: source?.variable ?? 'payload' };
  return received(budget, scope, source, message, { body: hidden(secret), headers: secret, receiver });
}

/** Marks the variables that a signal will write (A2, A3). @param variable is null if its fields are merged */
export function markSignal(
  scope: LiveScope,
  variable: string | null,
  payload: Value,
  secrets: Secrets | undefined,
): void {
  if (secrets !== undefined) openMarks(scope).addNames(secrets.names);
  const mark = secrets === undefined ? hidden(scope.writes.marks?.givenAway) : (secrets.body ?? CLEAN);
  markReceiver(scope, variable === null ? 'merged' : { name: variable }, payload, mark);
}

/** Returns the value's mark as its receiver has it, which may hide or show more. */
export function markReceiver(scope: LiveScope, receiver: Receiver, value: Value, mark: Mark): Mark {
  if (typeof receiver === 'object') {
    markPath(scope, [receiver.name], mark);
    return markOfVariable(scope, receiver.name);
  }
  if (receiver === 'dropped' || !isContext(value)) return mark;
  markMerged(scope, value, mark);
  return scope.writes.marks?.ofAll(scope.graph.process, value, hiddenBy(mark)) ?? mark;
}

interface Arrival {
  readonly body: Mark;
  readonly headers: string | null;
  readonly receiver: Receiver;
}

function received(
  budget: TurnBudget,
  scope: LiveScope,
  source: SourceDefinition | null,
  message: InboundMessage,
  arrival: Arrival,
): InboundMessage {
  const { payload, secrets } = message;
  const marks = openMarks(scope);
  marks.addNames(secrets?.names ?? []);
  const redacted = redactedMark(budget, source?.rules?.redactors ?? [], payload);
  const body = markReceiver(
    scope,
    arrival.receiver,
    payload,
    join(join(arrival.body, secrets?.body ?? CLEAN), redacted),
  );
  const headers = arrival.headers ?? secrets?.headers;
  // These variables describe the message (messages/admit-message.ts). Whether it is valid counts as a part of the path.
  const whole = flattened(body, payload, marks.names);
  const described = scope.graph.process.messageVariables ?? [];
  if (source?.rules !== undefined || described.includes('validation'))
    markPath(scope, ['validation'], showingFields(whole, ['outcome', 'tier']));
  if (described.includes('sourceXml')) markPath(scope, ['sourceXml'], whole);
  if (described.includes('event')) markPath(scope, ['event'], hidden(headers));
  return { ...message, secrets: { names: [], body, ...(headers !== undefined && { headers }) } };
}
