import { Command, InvalidArgumentError, Option } from 'commander';
import type { Finding } from '../base/engine-error.ts';
import { packageVersion } from '../base/package-version.ts';
import { loadSettings } from '../config/load.ts';
import { findingCodes } from '../definitions/package/report/finding-codes.ts';
import { countFindings, formatFindings, formatFindingsJson } from '../definitions/package/report/format.ts';
import type { LintOptions as PackageLintOptions } from '../definitions/package/report/lint.ts';
import { formatFindingsSarif } from '../definitions/package/report/sarif.ts';
import { operatorLimitsOf } from '../server/api/operator-limits.ts';
import { cliCodes } from './codes.ts';
import { fixTargets } from './lint-fix.ts';
import { earlierVersion, lintTargets } from './lint-targets.ts';

interface LintOptions {
  readonly format: Format;
  readonly maxWarnings: number;
  readonly strict?: true;
  readonly fix?: true;
  readonly against?: string;
  readonly config?: string;
}

const codes = { ...findingCodes, ...cliCodes };

const formats = {
  text: (findings) => formatFindings(findings, { codes, isColoured: hasColours() }),
  json: (findings) => formatFindingsJson(findings, codes),
  sarif: (findings) => formatFindingsSarif(findings, { codes, version: packageVersion() }),
} as const satisfies Record<string, (findings: readonly Finding[]) => string>;

type Format = keyof typeof formats;

export function lintCommand(): Command {
  return new Command('lint')
    .description(
      'Report deployment errors and likely mistakes, each with its place and a remedy. Exit code 1 for an error or a warning; advice counts only with --strict.',
    )
    .argument('<path...>', 'package folders, or files of a package: these are checked by themselves')
    .addOption(new Option('--format <format>', 'how to print').choices(Object.keys(formats)).default('text'))
    .option('--max-warnings <number>', 'exit code 0 for up to this many warnings', wholeNumber, 0)
    .option('--strict', 'count advice for the exit code too')
    .option(
      '--against <folder>',
      'an earlier version of the package: also report what would harm its running instances',
    )
    .option('--fix', 'first add the = to each value of a flow that could be an expression without it')
    .option('-c, --config <file>', "an engine's configuration: packages are checked against its ceilings")
    .action(lint);
}

async function lint(targets: readonly string[], options: LintOptions, command: Command): Promise<void> {
  if (options.against !== undefined && targets.length > 1)
    command.error('error: --against compares one package with its earlier version; name only one');
  if (options.fix) await fixTargets(targets);
  const earlier = options.against === undefined ? {} : { against: await earlierVersion(options.against) };
  const findings = await lintTargets(targets, { ...earlier, ...operatorOf(options) });
  process.stdout.write(`${formats[options.format](findings)}\n`);
  const counted = options.strict ? findings : findings.filter(({ isAdvice }) => isAdvice !== true);
  const { errorCount, warningCount } = countFindings(counted);
  if (errorCount > 0 || warningCount > options.maxWarnings) process.exitCode = 1;
}

/** Reads the operator's limits from the configuration file. The environment is ignored, because the engine has another one. */
function operatorOf({ config }: LintOptions): PackageLintOptions {
  if (config === undefined) return {};
  return { operator: operatorLimitsOf(loadSettings({ env: {}, configFile: config }).settings) };
}

function wholeNumber(text: string): number {
  if (/^\d{1,9}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('It must be a whole number.');
}

/** Output has colours only in a terminal, and only if NO_COLOR and TERM allow them. */
function hasColours(): boolean {
  return process.stdout.isTTY && process.stdout.hasColors();
}
