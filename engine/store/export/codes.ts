import type { CodeTable } from '../../../base/engine-error.ts';

export const exportCodes = {
  'SUTRA.EXPORT.CURSOR_OVERTAKEN': {
    httpStatus: 410,
    retry: 'after-change',
    meaning: 'Retention has deleted ended instances that the cursor had yet to export.',
    remedy:
      'Go on without them, with --accept-loss or `acceptLoss`. Then export more often, or give their process a longer retention.',
  },
  'SUTRA.EXPORT.CURSOR_MISMATCH': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The cursor belongs to another database, to other filters, or to other tenants and modules.',
    remedy:
      'Use the address, filters and grants with which it began. Or begin a new cursor; --ended-after leaves out older instances.',
  },
  'SUTRA.EXPORT.NOTHING_SELECTED': {
    httpStatus: 404,
    retry: 'after-change',
    meaning: 'The tenant, module and process of a new export match no deployment that the caller may read.',
    remedy: 'Correct the filters. `sutra deployment list` shows the tenants and modules.',
  },
  'SUTRA.EXPORT.CLOCK_BEHIND': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: "The database has been restored, and its clock is behind the cursor's time.",
    remedy: 'Correct the clock. Instances that end before it has passed that time need a new cursor.',
  },
  'SUTRA.EXPORT.COMMIT_PENDING': {
    httpStatus: 503,
    retry: 'safe',
    meaning:
      'A transaction that writes instances has stayed open, and the export could miss what it commits.',
    remedy: 'The cursor is still valid, so try again. The message names the session in pg_stat_activity.',
  },
} as const satisfies CodeTable;
