/** Decides what the status of a response means for a delivery. Sources: RFC 9110, 15.3 and 15.4.4; the IETF draft on Idempotency-Key. */
import type { ChannelEndpoint, Delivery, DeliveryFailure } from '../../engine/ports/transport.ts';

type Rule = ReturnType<NonNullable<ChannelEndpoint['connector']>['ruleOf']>;

export interface StatusMeaning {
  readonly rule: Rule;
  /** A failure with this status has these marks. */
  readonly marks: Pick<DeliveryFailure, 'isAmbiguous' | 'isConclusive'>;
}

/** These statuses below 500 report a temporary failure. */
const RETRYABLE_STATUSES: ReadonlySet<number> = new Set([408, 425, 429]);

export function isTemporary(status: number): boolean {
  return status >= 500 || RETRYABLE_STATUSES.has(status);
}

/** A 303 points to the result of work that was done, and of the server's errors only a 503 says that none was. */
function mayFollowWork(status: number): boolean {
  return status === 303 || (status >= 500 && status !== 503);
}

function plainRuleOf(status: number): Rule {
  if (status >= 300) return isTemporary(status) ? 'retry' : 'fail';
  return status === 202 ? 'wait' : 'accept';
}

export function meaningOf(status: number, endpoint: ChannelEndpoint, delivery: Delivery): StatusMeaning {
  const { connector } = endpoint;
  const rule = connector?.ruleOf(status) ?? plainRuleOf(status);
  // A rule to try again says nothing about what has happened so far.
  if (rule !== 'retry' && connector?.namesStatus(status) === true)
    return { rule, marks: { isConclusive: true } };
  if (status < 300) return { rule, marks: { isAmbiguous: true } };
  const { terms, doubtMs = null } = delivery;
  const isAmbiguous = mayFollowWork(status) && terms?.isReadOnly !== true;
  const marks = isAmbiguous ? ({ isAmbiguous } as const) : {};
  if (!isAmbiguous && doubtMs === null) return { rule, marks };
  // After an attempt in doubt, a 409 says that the service is still working on it.
  return { rule: rule === 'retry' || status === 409 ? 'retry' : 'fail', marks };
}
