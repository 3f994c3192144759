/** `sutra split begin`, `finish` and `abort`. The imports are lazy, so that the help does not wait for the database drivers. */
import { Command } from 'commander';
import type { SplitReport, SplitUrls } from '../server/split-admin.ts';
import { duration, settingsOf, subcommand, type DbOptions } from './db-command.ts';

interface SplitOptions extends DbOptions, SplitUrls {
  readonly oldFailedOver?: true;
}

/** Outgoing messages wait meanwhile. The value is a guess at what a request and a healthy standby need. */
const DEFAULT_WAIT_MS = 15_000;
const NEW = [
  '--new <url>',
  'the same database on the standby, or env:NAME for a variable that holds its URL',
] as const;
const FAILED_OVER = [
  '--old-failed-over',
  '--old has replaced the primary since the split began, and is not the copy',
] as const;

export function splitCommand(): Command {
  const begin = ofOldSide('begin')
    .description('Fence the database, so that it takes no work, and wait until the standby has the fence.')
    .argument('<tenant...>', 'the tenants that move')
    .requiredOption(...NEW)
    .option(
      '--max-wait <duration>',
      'give up if the standby or work under way takes this long (default: PT15S)',
      duration,
    )
    .action(runBegin);
  const finish = ofOldSide('finish')
    .description('Give every tenant one side, and lift both fences. Run it after the promotion.')
    .requiredOption(...NEW)
    .option(...FAILED_OVER)
    .action(runFinish);
  const abort = ofOldSide('abort')
    .description('Reopen the old side with all its tenants. A promoted copy stays fenced.')
    .option(...FAILED_OVER)
    .action(runAbort);
  return new Command('split')
    .description('Move some tenants to a second PostgreSQL server, with their running work.')
    .addCommand(begin)
    .addCommand(finish)
    .addCommand(abort);
}

function ofOldSide(name: string): Command {
  return subcommand(name).requiredOption(
    '--old <url>',
    "the engine's database, as the owner of its tables, or env:NAME for a variable that holds its URL",
  );
}

async function runBegin(moving: readonly string[], options: SplitOptions): Promise<void> {
  const settings = settingsOf(options);
  const { begin } = await import('../server/split-admin.ts');
  process.stderr.write(
    "Outgoing messages wait from now on. If you interrupt this, repeat it or run 'sutra split abort'.\n",
  );
  const report = await begin(settings, options, moving, options.maxWait ?? DEFAULT_WAIT_MS);
  print(report, options, [
    'Both sides are fenced, and the standby has all work. All tenants are paused.',
    `Now promote the standby, point the host name of ${report.moving.join(', ')} to the new side, and run 'sutra split finish'.`,
  ]);
}

async function runFinish(options: SplitOptions): Promise<void> {
  const settings = settingsOf(options);
  const { finish } = await import('../server/split-admin.ts');
  const report = await finish(settings, options, options.oldFailedOver === true);
  print(report, options, [
    'The split has finished, and both sides are open. The locks of the moved tenants last for 15 minutes,',
    'so their workers must reach the new side by then. If the sides share a folder of packages, give each its own',
    'before you add a tenant, which would otherwise run on both.',
    ...Object.entries(report.tenants ?? {}).map(
      ([side, names]) => `${side}  ${names.join(' ') || 'no tenant'}`,
    ),
  ]);
}

async function runAbort(options: SplitOptions): Promise<void> {
  const settings = settingsOf(options);
  const { abort } = await import('../server/split-admin.ts');
  const report = await abort(settings, options.old, options.oldFailedOver === true);
  print(report, options, [
    'The split is aborted, and the old side is open with all its tenants. Point the host name back to it.',
    'If the standby has been promoted, it stays fenced: discard it.',
    "If it has not, it follows the old side again and is no longer fenced: do not promote it before the next 'sutra split begin'.",
  ]);
}

function print(report: SplitReport, { json }: SplitOptions, lines: readonly string[]): void {
  for (const warning of report.warnings) process.stderr.write(`warning: ${warning}\n`);
  process.stdout.write(`${json === true ? JSON.stringify(report, null, 2) : lines.join('\n')}\n`);
}
