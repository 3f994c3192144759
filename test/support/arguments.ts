/** The arguments of the test command, test/run.ts. */
import { availableParallelism } from 'node:os';
import { sep } from 'node:path';
import { parseArgs } from 'node:util';
import { parseDuration } from '../../base/iso8601.ts';
import { evidenceParts } from './evidence.ts';
import type { EvidencePart } from './evidence.ts';
import { tiers } from './tiers.ts';
import type { Tier } from './tiers.ts';

export interface Arguments {
  /** Parts of paths; the files that they match run whatever they cost. */
  readonly patterns: readonly string[];
  readonly tier: Tier | null;
  /** `budget` runs the files that selection.ts chooses, and `rest` runs the others. */
  readonly extent: 'budget' | 'rest' | 'all';
  /** Parts of paths; the files that they match run beside those of the extent. */
  readonly also: readonly string[];
  readonly recordsCosts: boolean;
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
      rest: { type: 'boolean', default: false },
      also: { type: 'string' },
      'record-costs': { type: 'boolean', default: false },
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
  const isUnlimited = values.all || positionals.length > 0 || tier === 'db' || tier === 'slow';
  if (values.rest && isUnlimited)
    throw new RangeError('--rest cannot be combined with --all, a path, or the tiers db and slow');
  const limitedExtent = values.rest ? 'rest' : 'budget';
  const required: readonly string[] =
    values.require === 'all' ? evidenceParts : values.require.split(',').filter((part) => part !== '');
  const unknown = required.find((part) => !evidenceParts.some((known) => known === part));
  if (unknown !== undefined) {
    throw new RangeError(`--require takes all, or some of ${evidenceParts.join(', ')}; not ${unknown}`);
  }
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
    extent: isUnlimited ? 'all' : limitedExtent,
    also: values.also?.split(',') ?? [],
    recordsCosts: values['record-costs'],
    embedded: values.embedded?.split(',').filter((part) => part !== 'none') ?? null,
    isFromSource: values.source || Object.keys(process.env).some((name) => REWRITING.test(name)),
    required: evidenceParts.filter((part) => required.includes(part)),
    concurrency,
    testTimeoutMs: timeout.ms,
  };
}
