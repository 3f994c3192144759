/** The arguments of the test command, test/run.ts. */
import { availableParallelism } from 'node:os';
import { sep } from 'node:path';
import { parseArgs } from 'node:util';
import { parseDuration } from '../../base/iso8601.ts';
import { evidenceParts, fullRunParts } from './evidence.ts';
import type { EvidencePart } from './evidence.ts';
import { listNames, type ListName } from './file-lists.ts';
import { isFullRun } from './full-run.ts';
import { tiers } from './tiers.ts';
import type { Tier } from './tiers.ts';

export interface Arguments {
  /** If there are any, a file's path must contain one of them. */
  readonly patterns: readonly string[];
  readonly tier: Tier | null;
  /** A file must be in all of `within`, and in none of `without`. */
  readonly within: readonly ListName[];
  readonly without: readonly ListName[];
  readonly isFull: boolean;
  readonly showsTimes: boolean;
  /** Parts of the paths that run on the embedded database as well as on the server; null: all. */
  readonly embedded: readonly string[] | null;
  readonly isFromSource: boolean;
  readonly required: readonly EvidencePart[];
  readonly concurrency: number;
  readonly testTimeoutMs: number;
}

export const hasServer = (process.env['SUTRA_TEST_DATABASE_URL'] ?? '') !== '';

/** With these variables a test rewrites its expected results, which must reach the project and not its compiled copy. */
const REWRITING = /^SUTRA_(GOLDEN|TEST_UPDATE_\w+|TEST_\w+_WRITE)$/;

export function readArguments(): Arguments {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      tier: { type: 'string' },
      all: { type: 'boolean', default: false },
      in: { type: 'string', multiple: true, default: [] },
      'not-in': { type: 'string', multiple: true, default: [] },
      full: { type: 'boolean', default: isFullRun },
      times: { type: 'boolean', default: false },
      excuse: { type: 'string', default: '' },
      embedded: { type: 'string' },
      source: { type: 'boolean', default: false },
      // The default; accepted for scripts that name it.
      compiled: { type: 'boolean', default: false },
      require: { type: 'string', default: '' },
      concurrency: { type: 'string', default: String(Math.min(availableParallelism() + 1, 8)) },
      timeout: { type: 'string', default: 'PT10M' },
    },
  });
  const tier = tiers.find((known) => known === values.tier) ?? null;
  if (values.tier !== undefined && tier === null) {
    throw new RangeError(`--tier takes one of ${tiers.join(', ')}; not ${values.tier}`);
  }
  if (values.embedded !== undefined && !hasServer) {
    throw new RangeError(
      'these tests need PostgreSQL: set SUTRA_TEST_DATABASE_URL to a server where databases may be created, ' +
        'or run `npm test -- --tier db` on the embedded database',
    );
  }
  if (values.source && values.compiled) throw new RangeError('--source and --compiled exclude each other');
  const within = namesOf('--in', values.in, listNames);
  const without = namesOf('--not-in', values['not-in'], listNames);
  const hasChoice = values.all || tier !== null || [...positionals, ...within, ...without].length > 0;
  const leftOut: readonly string[] = values.full ? [] : fullRunParts;
  const required =
    values.require === 'all'
      ? evidenceParts.filter((part) => !leftOut.includes(part))
      : namesOf('--require', values.require.split(','), evidenceParts);
  const excused = namesOf('--excuse', values.excuse.split(','), evidenceParts);
  const concurrency = Number(values.concurrency);
  if (!Number.isInteger(concurrency) || concurrency < 1 || concurrency > 64) {
    throw new RangeError(`--concurrency is a whole number from 1 to 64, not ${values.concurrency}`);
  }
  const timeout = parseDuration(values.timeout);
  if (!timeout.ok || timeout.ms < 1 || timeout.ms > 86_400_000) {
    throw new RangeError(`--timeout is a duration of at most P1D, not ${values.timeout}`);
  }
  return {
    patterns: positionals.map((pattern) => pattern.split(sep).join('/').replace(/^\.\//, '')),
    tier,
    within: hasChoice ? within : ['essential'],
    without,
    isFull: values.full,
    showsTimes: values.times,
    embedded: values.embedded?.split(',').filter((part) => part !== 'none') ?? null,
    isFromSource: values.source || Object.keys(process.env).some((name) => REWRITING.test(name)),
    required: required.filter((part) => !excused.includes(part)),
    concurrency,
    testTimeoutMs: timeout.ms,
  };
}

function namesOf<Name extends string>(
  flag: string,
  given: readonly string[],
  known: readonly Name[],
): Name[] {
  const unknown = given.find((name) => name !== '' && !known.some((each) => each === name));
  if (unknown !== undefined)
    throw new RangeError(`${flag} takes some of ${known.join(', ')}; not ${unknown}`);
  return known.filter((name) => given.includes(name));
}
