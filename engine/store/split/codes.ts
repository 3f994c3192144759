import type { CodeTable } from '../../../base/engine-error.ts';

export const splitCodes = {
  'SUTRA.SPLIT.FENCED': {
    httpStatus: 503,
    retry: 'safe',
    meaning:
      'The `causeCode` of `SUTRA.PERSISTENCE_UNAVAILABLE` while the database is fenced for a split. By SQL, the SQLSTATE is `53000`.',
    remedy: 'Nothing was changed. Repeat the request. `sutra db status` says where the split stands.',
  },
  'SUTRA.SPLIT.NOT_READY': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'A database has the tables of another release, or the installation has no outage grace.',
    remedy: 'Nothing was changed. Do what the message says, and repeat the command.',
  },
  'SUTRA.SPLIT.SIDES_WRONG': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: '`--old` does not name the old primary, or `--new` does not name its standby or copy.',
    remedy: 'Nothing was changed. Check whether the two are swapped; `sutra db status` says which is which.',
  },
  'SUTRA.SPLIT.UNDER_WAY': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'Another split, or another command for this one, is under way.',
    remedy: 'Look at `sutra db status`, and finish or abort that split first.',
  },
  'SUTRA.SPLIT.WORK_UNDER_WAY': {
    httpStatus: 503,
    retry: 'safe',
    meaning:
      'A transaction has stayed open, or work is under way that the split would cause to be done twice.',
    remedy: 'Nothing was lost. Let the work that the message names end, and repeat the command.',
  },
  'SUTRA.SPLIT.STANDBY_BEHIND': {
    httpStatus: 503,
    retry: 'safe',
    meaning: 'The standby has not received the fence in time.',
    remedy:
      'Do not promote it. Check in `pg_stat_replication` that it follows the old primary, let it catch up, and repeat `sutra split begin`. The message says whether the old side is open meanwhile.',
  },
  'SUTRA.SPLIT.NOT_BEGUN': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The old side is not fenced for a split, so there is nothing to finish or abort.',
    remedy: 'Nothing was changed. Run `sutra split begin` before the standby is promoted.',
  },
  'SUTRA.SPLIT.NOT_PROMOTED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The new side is still a standby.',
    remedy: 'Nothing was changed. Promote it, and repeat `sutra split finish`.',
  },
  'SUTRA.SPLIT.COPY_INCOMPLETE': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The copy was promoted before it had the fence, or is the copy of another split.',
    remedy:
      'The old side has all work. Check `--new`. If it is right, run `sutra split abort`, discard the copy, and begin again with a new standby.',
  },
  'SUTRA.SPLIT.COPY_ABANDONED': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The split was aborted, or has finished with another copy.',
    remedy: 'This copy stays fenced, and has done no work. Discard it. Another split needs a new standby.',
  },
  'SUTRA.SPLIT.FINISHED': {
    httpStatus: 409,
    retry: 'never',
    meaning:
      'The split cannot be aborted or begun again, because the old side has removed the moving tenants.',
    remedy: 'They exist only on the new side. If that is still fenced, repeat `sutra split finish`.',
  },
} as const satisfies CodeTable;
