/** Reads the headers with which a sender waits for a reply across several holds. */
import type { IncomingHttpHeaders } from 'node:http';
import { EngineError } from '../../base/engine-error.ts';
import { parseRequestDuration } from '../../base/iso8601.ts';
import { isUuid } from '../../base/new-id.ts';

export const MAX_HOLD_HEADER = 'sutra-max-hold';
export const ACCEPTED_AS_HEADER = 'sutra-accepted-as';
/** This header of a response says that no reply will come, although the instance runs on. */
export const NO_REPLY_HEADER = 'sutra-no-reply';

export interface SendersWait {
  readonly maxHoldMs: number;
  readonly acceptedAs: string | undefined;
}

/** @throws EngineError SUTRA.HTTP_CHANNEL.WAIT_INVALID */
export function sendersWaitOf(headers: IncomingHttpHeaders): SendersWait {
  const hold = headers[MAX_HOLD_HEADER];
  const duration = hold === undefined ? null : parseRequestDuration(String(hold));
  if (duration?.ok === false) throw invalid('Sutra-Max-Hold must be an ISO 8601 duration such as PT10S');
  const acceptedAs = headers[ACCEPTED_AS_HEADER]?.toString();
  if (acceptedAs !== undefined && !isUuid(acceptedAs))
    throw invalid('Sutra-Accepted-As must be the instanceId or messageId of an earlier response');
  return { maxHoldMs: duration?.ms ?? Infinity, acceptedAs };
}

function invalid(reason: string): EngineError {
  return new EngineError('SUTRA.HTTP_CHANNEL.WAIT_INVALID', `the header ${reason}`);
}
