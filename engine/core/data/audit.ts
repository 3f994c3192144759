/** Decides which data the history holds: the payloads of audited elements (`q:audit`), without what is hidden. */
import { isContext, ownProperty, type Context, type Value } from '../../../definitions/data/values/value.ts';
import type { FlowNode } from '../../../definitions/model/model.ts';
import { publicKeyOf } from '../keys/public-key.ts';
import { markOfExpression, type Marked } from '../secrets/expression-marks.ts';
import type { Mark } from '../secrets/mark-types.ts';
import { CLEAN, fieldOf, hidden } from '../secrets/mark.ts';
import { causeIn, shownValue, shownVariables } from '../secrets/scope-marks.ts';
import type { HistoryEffect } from '../state/effect.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { InboundMessage } from '../state/stimulus.ts';

interface Audited {
  readonly isAudited?: true;
}

/** Returns a value that an element has sent or received as the history holds it, or undefined if the element is not audited. */
export function auditValue(
  scope: LiveScope,
  { isAudited }: Audited,
  value: Value,
  mark: Mark,
): Value | undefined {
  return isAudited === true ? shownValue(scope, value, mark) : undefined;
}

/** @param message has its marks (secrets/arrivals.ts) */
export function auditMessage(
  scope: LiveScope,
  node: FlowNode,
  { payload, secrets }: InboundMessage,
): Value | undefined {
  return auditValue(scope, node, payload, secrets?.body ?? CLEAN);
}

/** Returns variables that a client or worker has set as the history holds them, or undefined if the element is not audited. */
export function auditVariables(
  scope: LiveScope,
  { isAudited }: Audited,
  variables: Context,
): Value | undefined {
  return isAudited === true ? shownVariables(scope, variables) : undefined;
}

/**
 * Returns a message's dedup key and CloudEvent id for the history. They are not payload, so they are recorded without `q:audit`.
 * @param callKey the key of the call that the message answers, which the engine has chosen
 */
export function messageFacts(
  scope: LiveScope,
  message: InboundMessage,
  callKey?: string,
): HistoryEffect['detail'] {
  const { dedupKey, event, secrets } = message;
  const { id } = event;
  const ofEvent = typeof id === 'string' && secrets?.headers === undefined ? { eventId: id } : {};
  if (dedupKey === undefined) return ofEvent;
  const isOwn =
    dedupKey?.expression === null && callKey !== undefined && dedupKey.text === publicKeyOf(callKey);
  if (isOwn || !isDedupKeyHidden(scope, message)) return { ...ofEvent, dedupKey: dedupKey?.text ?? null };
  return { ...ofEvent, dedupKey: null, isDedupKeyWithheld: true };
}

/** The expression of a dedup key sees the payload, its fields, the headers and the attributes of the event. */
function isDedupKeyHidden(scope: LiveScope, { dedupKey, payload, secrets }: InboundMessage): boolean {
  const { marks } = scope.writes;
  if (marks === null || !dedupKey) return false;
  const { body = CLEAN, headers } = secrets ?? {};
  if (dedupKey.expression === null) return headers !== undefined;
  const read = (name: string): Marked => {
    if (name === 'header' || name === 'event') return { mark: hidden(headers), value: undefined };
    const field = isContext(payload) ? ownProperty(payload, name) : undefined;
    return field === undefined
      ? { mark: body, value: payload }
      : { mark: fieldOf(body, name, marks.names), value: field };
  };
  return causeIn(scope, markOfExpression(dedupKey.expression, { names: marks.names, read })) !== null;
}
