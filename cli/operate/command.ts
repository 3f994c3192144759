/**
 * All commands that talk to a running engine share these options and exit codes, which docs/reference/cli.md documents.
 *
 * The exit code is 0 for success, 1 if the engine refused, 2 for a wrong command line, and 3 if no engine answered.
 * Standard output has only the result, which with `--json` is exactly one JSON document. All else goes to standard error.
 */
import { Command, InvalidArgumentError } from 'commander';
import { EngineError } from '../../base/engine-error.ts';
import { isUuid } from '../../base/new-id.ts';
import { processSecrets } from '../../config/load.ts';
import { Refusal, type EngineClient } from '../client/engine-client.ts';
import { clientOf, withEngineOptions, type EngineOptions } from '../client/engine-options.ts';
import { stringListField, type Row } from '../client/row.ts';
import { checkNamedKey } from '../client/sign-in.ts';
import { cliCodes, type CliCode } from '../codes.ts';
import { formatJson } from '../decision-output.ts';
import { reportFailure } from '../failure.ts';
import { onOneLine } from './table.ts';

export interface OperateOptions extends EngineOptions {
  readonly json?: true;
}

export const EXIT_REFUSED = 1;
const EXIT_USAGE = 2;
const EXIT_UNREACHABLE = 3;
const unreachable: ReadonlySet<string> = new Set<CliCode>([
  'SUTRA.CLI.ENGINE_UNREACHABLE',
  'SUTRA.CLI.ANSWER_UNEXPECTED',
]);

/** Creates a command with the shared options. `name` is a single word, or a noun and verb from `nouns.ts` such as `task show`. */
export function operateCommand(name: string): Command {
  return withEngineOptions(bareCommand(name)).option(
    '--json',
    'print one JSON document, with the field names of the HTTP API',
  );
}

/** Creates a command that exits with code 2 if its command line is wrong. */
export function bareCommand(name: string): Command {
  return new Command(name)
    .showHelpAfterError(`(see sutra ${name} --help)`)
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : EXIT_USAGE));
}

/** Runs the action of a command, and turns an error into a message and an exit code. */
export async function runAgainstEngine(
  options: OperateOptions,
  run: (client: EngineClient) => Promise<void>,
): Promise<void> {
  try {
    checkNamedKey(options, processSecrets());
    await run(clientOf(options));
  } catch (error) {
    reportFailure(error);
    const code = exitCodeOf(error);
    if (code !== null) process.exitCode = code;
  }
}

/** Runs a command that has one answer, and prints it as JSON or for people. */
export function runAndShow(
  options: OperateOptions,
  call: (client: EngineClient) => Promise<Row>,
  format: (answer: Row, nowMs: number) => string,
): Promise<void> {
  return runAgainstEngine(options, async (client) => {
    const answer = await call(client);
    if (options.json === true) printJson(answer);
    else print(format(answer, client.nowMs));
  });
}

export function noteWarnings(answer: Row): Row {
  for (const warning of stringListField(answer, 'warnings')) note(`warning: ${onOneLine(warning)}`);
  return answer;
}

/** Returns null for an unexpected error, which is a bug in this program. */
export function exitCodeOf(error: unknown): number | null {
  // Status 400 means that a value on the command line is wrong.
  if (error instanceof Refusal) return error.status === 400 ? EXIT_USAGE : EXIT_REFUSED;
  if (!(error instanceof EngineError)) return null;
  if (unreachable.has(error.code)) return EXIT_UNREACHABLE;
  return Object.hasOwn(cliCodes, error.code) ? EXIT_USAGE : EXIT_REFUSED;
}

export function uuid(text: string): string {
  if (isUuid(text)) return text.toLowerCase();
  throw new InvalidArgumentError('It must be a UUID, as the lists show it.');
}

export function uuids(text: string, before: readonly string[] | undefined): readonly string[] {
  return [...new Set([...(before ?? []), uuid(text)])];
}

/** Parses an argument that must be a positive whole number. */
export function count(text: string): number {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('It must be a whole number from 1.');
}

/** Returns null if standard output is a file or a pipe. */
export function terminalWidth(): number | null {
  return process.stdout.isTTY ? process.stdout.columns : null;
}

export function print(text: string): void {
  process.stdout.write(`${text}\n`);
}

export function printJson(data: unknown): void {
  print(formatJson(data));
}

/** Prints a line on standard error, so that it does not mix with the result. */
export function note(text: string): void {
  process.stderr.write(`${text}\n`);
}
