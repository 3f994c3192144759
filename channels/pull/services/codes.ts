/** The error codes of services. See docs/reference/task-options.md. */
import type { CodeTable } from '../../../base/engine-error.ts';

export const serviceCodes = {
  'SUTRA.SERVICE.NOT_FOUND': {
    httpStatus: 404,
    retry: 'after-change',
    meaning: 'No live deployment has a channel of this service.',
    remedy: 'Nothing was changed. `sutra service list` lists the services.',
  },
  'SUTRA.SERVICE.AMBIGUOUS': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'Several modules have a service of this name.',
    remedy: 'Nothing was changed. Say which one with the query parameters tenant and module.',
  },
  'SUTRA.SERVICE.VERSION_CONFLICT': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The policy has changed since it was read: expectedVersion is not its policyVersion.',
    remedy: 'Nothing was changed. Read the policy again, and repeat the change if it still applies.',
  },
} as const satisfies CodeTable;
