import { Command, InvalidArgumentError } from 'commander';
import { formatDuration, parseDuration } from '../base/iso8601.ts';
import { loadSettings } from '../config/load.ts';
import type { Settings } from '../config/settings.ts';
import type { DatabaseReport, Migration, RekeyProgress, RekeyReport } from '../server/database-admin.ts';

export interface DbOptions {
  readonly config?: string;
  readonly json?: boolean;
  readonly maxWait?: number;
  readonly decrypt?: boolean;
  readonly dryRun?: boolean;
}

export function dbCommand(): Command {
  const status = subcommand('status')
    .description('Show the database, its format and its replicas. Exit code 1 when a migration is pending.')
    .action((options: DbOptions) => run(options, null));
  const migrate = subcommand('migrate')
    .description('Create or upgrade the tables. Run it as the role that owns them.')
    .option(
      '--max-wait <duration>',
      'give up if others hold locks for this long, as PT5M (default: wait)',
      duration,
    )
    .option('--dry-run', 'change nothing; say what will change, what you must do, and how long it will take')
    .action((options: DbOptions) =>
      run(options, { lockWaitMs: options.maxWait ?? Infinity, isDryRun: options.dryRun === true }),
    );
  const rekey = subcommand('rekey')
    .description(
      'Encrypt all stored payloads with the first key of sutra.encryption.keys. Replicas may keep running.',
    )
    .option('--decrypt', 'store them without encryption instead; the first entry must be none')
    .action(runRekey);
  const setAside = subcommand('set-aside')
    .description(
      'Go on without encryption keys that are lost: move the rows that need them to the table set_aside.',
    )
    .argument('<key-id...>', 'the lost keys, as sutra db status names them')
    .option('--dry-run', 'change nothing; only count the rows')
    .action(runSetAside);
  return new Command('db')
    .description("Check, migrate or encrypt the engine's database, without starting the engine.")
    .addCommand(status)
    .addCommand(migrate)
    .addCommand(rekey)
    .addCommand(setAside);
}

export function subcommand(name: string): Command {
  return new Command(name)
    .option(
      '-c, --config <file>',
      'configuration file (default: $SUTRA_CONFIG, else sutra.yaml if there is one)',
    )
    .option('--json', 'print JSON');
}

async function run(options: DbOptions, migration: Migration | null): Promise<void> {
  const settings = settingsOf(options);
  // The import is lazy, so that the help does not wait for the database drivers to load.
  const { administerDatabase } = await import('../server/database-admin.ts');
  const report = await administerDatabase(settings, migration);
  process.stdout.write(`${options.json === true ? JSON.stringify(report, null, 2) : format(report)}\n`);
  if (migration === null && report.pending.length > 0) process.exitCode = 1;
}

async function runRekey(options: DbOptions): Promise<void> {
  const settings = settingsOf(options);
  const { rekeyDatabase } = await import('../server/database-admin.ts');
  const report = await rekeyDatabase(settings, {
    isDecrypting: options.decrypt === true,
    onProgress: progressPrinter(),
  });
  process.stdout.write(`${options.json === true ? JSON.stringify(report, null, 2) : formatRekey(report)}\n`);
}

async function runSetAside(lostIds: readonly string[], options: DbOptions): Promise<void> {
  const settings = settingsOf(options);
  const { setRowsAside } = await import('../server/database-admin.ts');
  const isDryRun = options.dryRun === true;
  const rowCounts = await setRowsAside(settings, { lostIds, isDryRun });
  const lines = [
    ...Object.entries(rowCounts).map(([table, count]) => `${table.padEnd(18)}${count}`),
    isDryRun
      ? 'Nothing was changed. Without --dry-run, these rows are set aside.'
      : `These rows are set aside. Replicas no longer need ${lostIds.join(', ')}.`,
  ];
  const text = options.json === true ? JSON.stringify({ isDryRun, rowCounts }, null, 2) : lines.join('\n');
  process.stdout.write(`${text}\n`);
}

export function settingsOf({ config }: DbOptions): Settings {
  return loadSettings(config === undefined ? {} : { configFile: config }).settings;
}

/** Returns a function that prints progress on standard error, for each new table and otherwise every two seconds. */
function progressPrinter(): (progress: RekeyProgress) => void {
  let last = { table: '', at: 0 };
  return ({ table, doneCount, totalCount }) => {
    if (table === last.table && performance.now() - last.at < 2_000) return;
    last = { table, at: performance.now() };
    const percent = Math.floor((100 * doneCount) / totalCount);
    process.stderr.write(
      `${String(percent).padStart(3)}%  ${doneCount} of ${totalCount} rows, at ${table}\n`,
    );
  };
}

function formatRekey({ key, rowCount, removableKeys }: RekeyReport): string {
  const outcome = key === 'none' ? 'No payload is encrypted.' : `Every payload is encrypted with ${key}.`;
  const next =
    removableKeys.length === 0
      ? ''
      : ` You can remove ${removableKeys.join(', ')} from sutra.encryption.keys.`;
  return `Rewrote ${rowCount} ${rowCount === 1 ? 'row' : 'rows'}. ${outcome}${next}`;
}

function formatKeys({ encryptionKeys: keys, hasPlainPayloads }: DatabaseReport): string[] {
  if (keys === null || keys.length === 0) return [];
  const plain =
    hasPlainPayloads === true ? " (older payloads may be readable until 'sutra db rekey' has run)" : '';
  return [`keys      ${keys.join(', ')}${plain}`];
}

function formatVersions({ versions }: DatabaseReport): string[] {
  if (versions === null || versions.heapBytes === 0) return [];
  const { activeCount, drainingCount, heapBytes } = versions;
  const heap = `about ${Math.ceil(heapBytes / 2 ** 20)} MiB of each replica's heap`;
  return [`packages  ${activeCount} active and ${drainingCount} draining versions, which need ${heap}`];
}

function formatReplicas({ format: number, replicas, backfills }: DatabaseReport): string[] {
  if (number === null) return [];
  return [
    `format    ${number}`,
    ...replicas.map(({ description, format: known }) => {
      const warning = known < number ? ' (shut out: stop it)' : '';
      return `replica   ${description}, reads formats up to ${known}${warning}`;
    }),
    ...backfills.map(
      ({ name, hasPassed }) =>
        `backfill  ${name} (${hasPassed ? 'done, but for what older replicas write' : 'running'})`,
    ),
  ];
}

function formatHealth({ health }: DatabaseReport): string[] {
  if (health === null) return [];
  const { oldestSnapshot: oldest, deadRows, purges } = health;
  const age = oldest === null || oldest.ageSeconds === null ? '' : `${oldest.ageSeconds} s and `;
  const dead = deadRows.filter(({ count }) => count > 0).map(({ table, count }) => `${table} ${count}`);
  // After a whole sweep all purges are about equally far, so only those that are further behind are named.
  const leastSeconds = purges.at(-1)?.lagSeconds ?? 0;
  const behind = purges.filter(({ lagSeconds }) => lagSeconds > leastSeconds + 60);
  const lags = behind.map(({ table, lagSeconds }) => `${table} ${lagSeconds} s behind, `).join('');
  return [
    `snapshot  ${oldest === null ? 'none is held' : `${age}${oldest.transactionCount} transactions old, held by ${oldest.description}`}`,
    `dead rows ${dead.join(', ') || 'none'}`,
    `purges    ${purges.length === 0 ? 'none has run yet' : `${lags}${lags === '' ? 'all' : 'the others'} about ${leastSeconds} s behind`}`,
  ];
}

const DAY_SECONDS = 86_400;

const formatBytes = (bytes: number): string => `${(bytes / 2 ** 20).toFixed(1)} MiB`;

function formatStored({ health, retentionMs }: DatabaseReport): string[] {
  if (health === null) return [];
  const { bytes, instanceCount, oldestEndSeconds } = health.stored;
  const days = Math.floor((oldestEndSeconds ?? 0) / DAY_SECONDS);
  const growth =
    days === 0 ? '' : `, or ${formatBytes(bytes / days)} for each of the ${days} days since the oldest ended`;
  const kept = retentionMs === null ? 'for ever' : `for ${formatDuration(retentionMs)}`;
  return [
    `stored    ${formatBytes(bytes)} with about ${Math.round(instanceCount)} instances${growth}`,
    `retention By this command's settings, ended instances are kept ${kept}, unless their package says otherwise`,
  ];
}

function formatGuards({ split, missingGuards = [], restoredGuards = [] }: DatabaseReport): string[] {
  return [
    ...(split === undefined
      ? []
      : [`split     ${split.description}`, `moving    ${split.moving.join(', ')}`]),
    ...restoredGuards.map((guard) => `restored  the trigger ${guard}`),
    ...missingGuards.map(
      (guard) => `guard     the trigger ${guard} is missing or disabled. Run 'sutra db migrate'`,
    ),
  ];
}

function formatPlan({ plan, pending, kind }: DatabaseReport): string[] {
  if (plan === undefined) return [];
  if (pending.length === 0) return ['No migration is pending.'];
  const seconds = (ms: number): string => `${Math.ceil(ms / 1000)} s`;
  const isStartEarlier = kind === 'postgresql' && plan.indexMs >= 1000;
  const indexes = `, of which ${seconds(plan.indexMs)} build indexes. Replicas can start once it logs migration.done`;
  return [
    ...plan.changes.map((change) => `change    ${change}`),
    ...plan.steps.map((step) => `to do     ${step}`),
    `pause     The migration takes about ${seconds(plan.estimatedMs)}${isStartEarlier ? indexes : ''}.`,
    'Nothing was changed.',
  ];
}

function format(report: DatabaseReport): string {
  const { kind, serverVersion, encoding, isReadOnly, applied, pending } = report;
  const server = `${kind === 'embedded' ? 'embedded ' : ''}PostgreSQL ${serverVersion}`;
  return [
    `database  ${report.database} (${server}, ${encoding}${isReadOnly ? ', read-only' : ''})`,
    `schema    ${report.schema}`,
    `role      ${report.role}`,
    ...applied.map((name) => `applied   ${name}`),
    `version   ${report.version}${pending.length === 0 ? ' (up to date)' : ''}`,
    ...pending.map((name) => `pending   ${name}`),
    ...report.later.map((name) => `later     ${name} (of a newer release; this one can still start)`),
    ...formatReplicas(report),
    ...formatGuards(report),
    ...formatKeys(report),
    ...formatHealth(report),
    ...formatStored(report),
    ...formatVersions(report),
    ...report.laggingSequences.map(
      ({ sequence, remedy }) => `sequence  ${sequence} is behind its table. As its owner, run: ${remedy}`,
    ),
    ...report.missingGrants.map(
      ({ role, remedy }) =>
        `warning   ${role} cannot use every table, so its replicas may fail requests and cannot start. As the owner, run: ${remedy}`,
    ),
    ...(report.warnings ?? []).map((warning) => `warning   ${warning}`),
    ...formatPlan(report),
  ].join('\n');
}

export function duration(text: string): number {
  const parsed = parseDuration(text);
  if (parsed.ok) return parsed.ms;
  throw new InvalidArgumentError(`It must be an ISO 8601 duration: ${parsed.message}`);
}
