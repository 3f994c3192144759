/** The relay's own codes for poisoned deliveries. They are stored, never thrown. */
import type { CodeTable } from '../../base/engine-error.ts';

export const relayCodes = {
  'SUTRA.OUTBOX.ATTEMPTS_EXHAUSTED': {
    httpStatus: 502,
    retry: 'after-change',
    meaning:
      'A delivery failed as often as the retry of its call, or sutra.outbox.retry.max-attempts, allows. It is kept, and is not tried again by itself.',
    remedy:
      'The incident names the last error. Bring the receiver back, then retry the delivery; the receiver sees the same idempotency key.',
  },
  'SUTRA.OUTBOX.REFUSED': {
    httpStatus: 502,
    retry: 'after-change',
    meaning:
      'The receiver answered that it will never take this delivery. It is kept, and is not tried again by itself.',
    remedy:
      'The incident names what the receiver said. Correct the channel or the receiver, then retry the delivery, or cancel the instance.',
  },
  'SUTRA.OUTBOX.OUTCOME_UNKNOWN': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'An incident: a request over HTTP may have had its effect. It has effect: once, or its last attempt got a refusal that says nothing about that effect.',
    remedy:
      'Look the request up at the service. Run `sutra delivery resolve` with what you found, or `sutra delivery retry` if nothing happened.',
  },
  'SUTRA.OUTBOX.KEY_EXPIRED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      "An incident: a request over HTTP may have had its effect, and the channel's key-lifetime has passed since. The service may take a repetition for a new request, so none is sent.",
    remedy:
      'Look the request up at the service. Run `sutra delivery resolve` with what you found, or `sutra delivery retry` if nothing happened.',
  },
  'SUTRA.OUTBOX.ADDRESS_CHANGED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      "An incident: a request over HTTP may have had its effect, and the channel's bind has changed since, as by an environment variable. The new address may not know the request's key, so nothing is sent. If release 0.7.0 made the attempt, its address is not known, and any channel with variables counts as changed.",
    remedy:
      'If the new address is the same service, run `sutra delivery retry <id>`. Otherwise look the request up at the old one, and run `sutra delivery resolve` with what you found, or retry it if nothing happened.',
  },
} as const satisfies CodeTable;
