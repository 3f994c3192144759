import { Command, InvalidArgumentError } from 'commander';
import { parseDuration } from '../base/iso8601.ts';
import { loadSettings } from '../config/load.ts';
import type { DatabaseReport } from '../server/database-admin.ts';

interface DbOptions {
  readonly config?: string;
  readonly json?: boolean;
  readonly maxWait?: number;
}

export function dbCommand(): Command {
  const status = subcommand('status')
    .description('Show the database and its pending migrations. Exit code 1 when there is one.')
    .action((options: DbOptions) => run(options, null));
  const migrate = subcommand('migrate')
    .description('Create or upgrade the tables. Run it as the role that owns them.')
    .option(
      '--max-wait <duration>',
      'give up if others hold locks for this long, as PT5M (default: wait)',
      duration,
    )
    .action((options: DbOptions) => run(options, { lockWaitMs: options.maxWait ?? Infinity }));
  return new Command('db')
    .description("Check or migrate the engine's database, without starting the engine.")
    .addCommand(status)
    .addCommand(migrate);
}

function subcommand(name: string): Command {
  return new Command(name)
    .option(
      '-c, --config <file>',
      'configuration file (default: $SUTRA_CONFIG, else sutra.yaml if there is one)',
    )
    .option('--json', 'for programs');
}

async function run(options: DbOptions, migration: { readonly lockWaitMs: number } | null): Promise<void> {
  const { settings } = loadSettings(options.config === undefined ? {} : { configFile: options.config });
  // Only here: the help need not wait for the database drivers to load.
  const { administerDatabase } = await import('../server/database-admin.ts');
  const report = await administerDatabase(settings, migration);
  process.stdout.write(`${options.json === true ? JSON.stringify(report, null, 2) : format(report)}\n`);
  if (report.pending.length > 0) process.exitCode = 1;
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
  ].join('\n');
}

function duration(text: string): number {
  const parsed = parseDuration(text);
  if (parsed.ok) return parsed.ms;
  throw new InvalidArgumentError(`It must be an ISO 8601 duration: ${parsed.message}`);
}
