/** The checks of `sutra work --exec` before its first fetch. A worker that cannot run its command would use up the attempts of every task. */
import { execFile } from 'node:child_process';
import { createReadStream } from 'node:fs';
import { text } from 'node:stream/consumers';
import { asError } from '../../base/as-error.ts';
import { EngineError } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import type { CliCode } from '../codes.ts';
import { runCommand, SHELL } from './run-command.ts';

type Environment = Readonly<Record<string, string>>;

/**
 * Runs an empty command in the way in which a task's command is run. That needs a shell, `mkfifo`, and room in the temporary folder.
 * @throws EngineError SUTRA.CLI.MACHINE_UNUSABLE
 */
export async function checkMachine(environment: Environment): Promise<void> {
  const ignore = (): void => {};
  await runCommand({
    command: ':',
    environment,
    input: Buffer.from('{}'),
    timeoutMs: null,
    killGraceMs: 0,
    maxOutputBytes: 1,
    signal: new AbortController().signal,
    onReport: ignore,
    onErrorLine: ignore,
  }).catch((cause: unknown) => {
    const code: CliCode = 'SUTRA.CLI.MACHINE_UNUSABLE';
    throw new EngineError(code, `this machine cannot run a command: ${asError(cause).message}`, { cause });
  });
}

/** This matches a first word that the shell takes literally. */
const PLAIN_WORD = /^\s*([\w./+-]+)(?=\s|$)/;
const CAN_RUN = 'command -v -- "$1" || exit 1; case $1 in */*) [ -x "$1" ] && [ ! -d "$1" ];; esac';
/** This matches the interpreter in a script's first line. A carriage return is part of its name, as it is for the system. */
const INTERPRETER = /^#![ \t]*(?:\S*\/env[ \t]+(?![^ \t\n]*=|-))?([^ \t\n]+)/;

/**
 * Checks that the command exists, and the interpreter of a script too. Only a literal first word is checked, since anything else
 * would have to be run by a shell.
 * @throws EngineError SUTRA.CLI.COMMAND_NOT_FOUND
 */
export async function checkCommand(command: string, environment: Environment): Promise<void> {
  const [, word] = PLAIN_WORD.exec(command) ?? [];
  if (word === undefined) return;
  const code: CliCode = 'SUTRA.CLI.COMMAND_NOT_FOUND';
  const path = await pathOf(word, environment);
  if (path === null) throw new EngineError(code, `${quoteText(word)} is not there, or cannot be executed`);
  // A built-in command of the shell has no file, and a program need not be readable.
  const head = path.includes('/') ? await text(createReadStream(path, { end: 255 })).catch(() => '') : '';
  const [, interpreter] = INTERPRETER.exec(head) ?? [];
  if (interpreter !== undefined && (await pathOf(interpreter, environment)) === null)
    throw new EngineError(
      code,
      `${quoteText(word)} needs ${quoteText(interpreter)}, which is not there, or cannot be executed`,
    );
}

function pathOf(program: string, env: Environment): Promise<string | null> {
  return new Promise((resolve) => {
    execFile(SHELL, ['-c', CAN_RUN, 'sh', program], { env }, (error, found) =>
      resolve(error === null ? found.trim() : null),
    );
  });
}
