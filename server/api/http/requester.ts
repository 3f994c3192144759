import { traceOf } from '../../../base/http/trace-context.ts';
import type { Requester } from '../../../engine/intake/process-starts.ts';
import { submissionIdOf } from '../../../engine/turns/delivery-checks.ts';
import type { Call } from './route.ts';

/** Returns the actor and the trace that an instance keeps of the request that starts it. */
export function requesterOf({ caller, headers }: Pick<Call, 'caller' | 'headers'>): Requester {
  return { actor: caller.principal, trace: traceOf(headers), submissionId: submissionIdOf(headers) };
}
