/** Defines the command line of `sutra work`, which makes any program a worker. `work.ts` runs the worker. */
import { Command, InvalidArgumentError, Option } from 'commander';
import { parseDuration } from '../../base/iso8601.ts';
import { processEnvironment, processSecrets } from '../../config/load.ts';
import { credentialVariables, resolveHeaders, type HeaderOption } from '../client/credentials.ts';
import { headersOf, httpUrl, withEngineOptions } from '../client/engine-options.ts';
import { checkNamedKey, credentialOf, signInVariables, type SignInOptions } from '../client/sign-in.ts';
import { reportFailure } from '../failure.ts';
import { count } from '../operate/command.ts';
import { checkCommand, checkMachine } from './check-machine.ts';
import { outputKinds, type OutputKind } from './command-outcome.ts';
import { commandTask } from './command-task.ts';
import { endpointTask } from './endpoint-task.ts';
import type { RunTask } from './run-task.ts';
import { inheritedEnvironment } from './task-environment.ts';

export interface WorkCommandOptions extends SignInOptions {
  readonly exec?: string;
  readonly http?: URL;
  readonly waitForEndpoint?: boolean;
  readonly concurrency: number;
  readonly timeout?: Duration;
  readonly output: OutputKind;
  readonly contentType?: string;
  readonly maxOutput: number;
  readonly killGrace: Duration;
  readonly url: URL;
  readonly header?: readonly string[];
  readonly workerId?: string;
  readonly release?: string;
  readonly lockDuration?: Duration;
  readonly drainTimeout: Duration;
}

interface Duration {
  readonly text: string;
  readonly ms: number;
}

const EXIT_USAGE = 2;
/** One machine cannot sensibly run more processes or requests at once. */
const MAX_CONCURRENCY = 256;
/** A result is sent as base64, which must fit into one JavaScript string. */
const MAX_OUTPUT_BYTES = 268_435_456;
const DEFAULT_OUTPUT_BYTES = 10_485_760;
/** Node's timers cannot wait longer than this. */
const MAX_TIMER_MS = 2_147_483_647;

export function workCommand(): Command {
  const command = new Command('work')
    .description('Do the tasks of channels with a program: a command for each task, or a local endpoint.')
    .argument('<channel...>', 'names of channels')
    .addOption(new Option('--exec <command>', 'run this for each task, through the shell'))
    .addOption(
      new Option('--http <url>', 'post each task to this endpoint')
        .argParser(httpUrl)
        .conflicts(['exec', 'output', 'contentType', 'killGrace']),
    )
    .addOption(
      new Option('--wait-for-endpoint', 'use no attempts while the endpoint is down').conflicts('exec'),
    )
    .option('--concurrency <number>', 'the most tasks that run at once', upTo(MAX_CONCURRENCY), 1)
    .option('--timeout <duration>', 'the time limit of one attempt (default: none)', duration)
    .addOption(
      new Option('--output <kind>', 'how the standard output of a command is read')
        .choices(outputKinds)
        .default('auto'),
    )
    .option(
      '--content-type <type>',
      'the content type of the result (default: derived from the output)',
      mediaType,
    )
    .option(
      '--max-output <bytes>',
      'the largest size of a result',
      upTo(MAX_OUTPUT_BYTES),
      DEFAULT_OUTPUT_BYTES,
    )
    .addOption(
      new Option('--kill-grace <duration>', 'the time between SIGTERM and SIGKILL, when a command is stopped')
        .argParser(duration)
        .default(durationOf('PT5S'), 'PT5S'),
    );
  return engineOptions(command)
    .addHelpText('after', HELP)
    .showHelpAfterError('(see sutra work --help)')
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : EXIT_USAGE))
    .action((channels: readonly string[], options: WorkCommandOptions) => run(channels, options, command));
}

function engineOptions(command: Command): Command {
  return withEngineOptions(command)
    .option('--worker-id <id>', 'the id under which tasks are locked (default: a random one)', workerId)
    .option('--release <digest>', 'register under this admitted release', workerId)
    .option(
      '--lock-duration <duration>',
      "how long a lock lasts that is not extended (default: the channel's own)",
      duration,
    )
    .addOption(
      new Option('--drain-timeout <duration>', 'how long running tasks may continue after SIGTERM')
        .argParser(duration)
        .default(durationOf('PT30S'), 'PT30S'),
    );
}

const HELP = `
A command gets the body on standard input, ids and headers as SUTRA_… in its environment, and gives the result on
standard output. Exit code 0 completes, 75 fails with a retry, 65 fails permanently, any other fails with a retry.
It can report more on file descriptor 3, as one JSON object on each line:

  echo '{"progress": 0.4}' >&3
  echo '{"bpmnError": {"code": "NO_STOCK"}}' >&3

docs/reference/cli.md has the details, and explains the responses of an endpoint.`;

async function run(
  channels: readonly string[],
  options: WorkCommandOptions,
  command: Command,
): Promise<void> {
  if ((options.exec === undefined) === (options.http === undefined)) {
    command.error('error: one of --exec and --http says what does the work');
  }
  const blank = channels.find((channel) => channel.trim() === '');
  if (blank !== undefined) command.error('error: a channel has a name');
  try {
    const headers = headersOf(options);
    const secrets = processSecrets();
    // The secrets are resolved at the start too, so that a worker without its credential fails at once.
    resolveHeaders(headers, secrets);
    checkNamedKey(options, secrets);
    const auth = credentialOf(options, secrets) ?? null;
    if (auth !== null && headers.some(({ name }) => name === 'authorization'))
      command.error(
        "error: --header sets Authorization, which the engine's credential needs; send a key as --header 'X-Api-Key: env:NAME'",
      );
    const runTask = await taskRunner(options, headers, command);
    // The import is lazy, because the other commands and the help need no worker.
    const { work } = await import('./work.ts');
    process.exitCode = await work({
      channels: [...new Set(channels)],
      runTask,
      url: options.url,
      headers: async () => resolveHeaders(headers, secrets),
      auth,
      concurrency: options.concurrency,
      drainTimeout: options.drainTimeout.text,
      stopMs: options.http === undefined ? options.killGrace.ms : 0,
      workerId: options.workerId ?? null,
      release: options.release ?? null,
      lockDuration: options.lockDuration?.text ?? null,
      note,
      ready: (line) => process.stdout.write(`${line}\n`),
    });
  } catch (error) {
    reportFailure(error);
  }
}

async function taskRunner(
  options: WorkCommandOptions,
  headers: readonly HeaderOption[],
  command: Command,
): Promise<RunTask> {
  const timeoutMs = options.timeout?.ms ?? null;
  const maxOutputBytes = options.maxOutput;
  const waitsForEndpoint = options.waitForEndpoint === true;
  if (options.http !== undefined)
    return endpointTask({ url: options.http, timeoutMs, maxOutputBytes, waitsForEndpoint });
  if (process.platform === 'win32') command.error('error: --exec needs a POSIX system; use --http');
  const withheld = [...signInVariables(options), ...credentialVariables(headers)];
  const environment = inheritedEnvironment(processEnvironment(), withheld);
  const line = options.exec ?? '';
  await checkMachine(environment);
  await checkCommand(line, environment);
  return commandTask({
    command: line,
    environment,
    output: options.output,
    contentType: options.contentType ?? null,
    timeoutMs,
    killGraceMs: options.killGrace.ms,
    maxOutputBytes,
    note,
    onErrorLine: (text) => process.stderr.write(`${text}\n`),
  });
}

function note(line: string): void {
  process.stderr.write(`sutra work: ${line}\n`);
}

function upTo(most: number): (text: string) => number {
  return (text) => {
    const number = count(text);
    if (number <= most) return number;
    throw new InvalidArgumentError(`It must be at most ${String(most)}.`);
  };
}

function duration(text: string): Duration {
  const parsed = durationOf(text);
  if (parsed.ms >= 1 && parsed.ms <= MAX_TIMER_MS) return parsed;
  throw new InvalidArgumentError('It must be more than PT0S, and at most P24D.');
}

function durationOf(text: string): Duration {
  const parsed = parseDuration(text);
  if (parsed.ok) return { text, ms: parsed.ms };
  throw new InvalidArgumentError(`${parsed.message}.`);
}

function mediaType(text: string): string {
  if (/^[\w.+-]+\/[\w.+-]+(?:;[\x20-\x7e]*)?$/.test(text)) return text;
  throw new InvalidArgumentError('It must be a content type, as text/csv.');
}

function workerId(text: string): string {
  const trimmed = text.trim();
  if (trimmed !== '' && trimmed.length <= 255) return trimmed;
  throw new InvalidArgumentError('It must have 1 to 255 characters.');
}
