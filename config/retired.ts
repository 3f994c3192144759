/**
 * The settings and flags that the guide has taught, and that have lost their purpose.
 *
 * The value that always holds is accepted and does nothing, so a file or a script that followed the guide keeps working. Any other
 * value is refused with the reason, because ignoring it would silently do the opposite of what it asks for.
 */

export interface RetiredSetting {
  readonly kind: 'setting';
  readonly name: string;
  /** The values that ask for what always holds. Their case does not matter. */
  readonly values: readonly string[];
  /** One sentence, for the refusal and the reference. */
  readonly reason: string;
}

/** What a flag asked for always holds, so it is never refused. */
export interface RetiredFlag {
  readonly kind: 'flag';
  /** The words after `sutra`. */
  readonly command: string;
  readonly name: string;
  readonly reason: string;
}

const retired: readonly (RetiredSetting | RetiredFlag)[] = [
  {
    kind: 'setting',
    name: 'sutra.datasource.raise-format',
    values: ['on-use'],
    reason: 'The upgrade gives the database the newest format, so no feature waits for a command.',
  },
  {
    kind: 'setting',
    name: 'sutra.compat.edition',
    values: ['5', '6'],
    reason:
      'Every upload has the rules of its engine, and `sutra db migrate --dry-run` lists what the upgrade does to stored models.',
  },
  {
    kind: 'setting',
    name: 'sutra.compat.history-time-to-live',
    values: ['true'],
    reason: 'The `historyTimeToLive` of an uploaded model is always the retention of its process.',
  },
  {
    kind: 'setting',
    name: 'sutra.ceilings.enforce',
    values: ['true'],
    reason: 'Every request over a ceiling is refused, so raise a ceiling that your programs must exceed.',
  },
  {
    kind: 'setting',
    name: 'sutra.run.refuse-misplaced-jobs',
    values: ['true'],
    reason:
      "A job never runs without its channel's rules, so declare the channel in each module whose jobs use that name.",
  },
  {
    kind: 'setting',
    name: 'sutra.dead-letter.retention',
    values: ['P36500D'],
    reason: 'A dead letter stays until it is retried, or removed with `sutra dead-letter discard`.',
  },
  {
    kind: 'flag',
    command: 'config',
    name: '--check',
    reason: 'The defaults are the recommended settings, and `sutra config` fails for an invalid one.',
  },
  {
    kind: 'flag',
    command: 'db migrate',
    name: '--raise-format',
    reason: "The upgrade raises the database's format itself.",
  },
  {
    kind: 'flag',
    command: 'lint',
    name: '--to-edition <number>',
    reason: 'Every package has the same rules, and lint checks it by them.',
  },
  {
    kind: 'flag',
    command: 'instance erase',
    name: '--keep-shared',
    reason: 'Instances that also concern other people are kept, unless you give `--include-shared`.',
  },
  ...['task retry', 'delivery retry'].map((command): RetiredFlag => ({
    kind: 'flag',
    command,
    name: '--include-once',
    reason:
      'A filter finds work with `effect: once` too. What may have had its effect is retried only by its id.',
  })),
  {
    kind: 'flag',
    command: 'instance set',
    name: '--keep-types',
    reason: 'A string in the place of a date, a time or a duration is always read as one.',
  },
  {
    kind: 'flag',
    command: 'deploy',
    name: '--strict',
    reason: 'Every deployment is refused if it may do harm. `--accept` takes an intended change.',
  },
  {
    kind: 'flag',
    command: 'instance migrate',
    name: '--strict',
    reason: 'Every migration is refused if it may do harm. `--accept` takes an intended change.',
  },
];

export const retiredSettings = retired.filter((row) => row.kind === 'setting');
export const retiredFlags = retired.filter((row) => row.kind === 'flag');
