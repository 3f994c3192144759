/** Runs the `sutra` command and the scripts of the project, and returns what a person would see. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import { sutraCommand } from './engine-process.ts';
import { isFullRun } from './full-run.ts';
import { isCompiled, programArguments } from './program.ts';

export const projectDir = fileURLToPath(new URL('../../', import.meta.url));

export interface CommandResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** `script` is a path in the project. Only `env`, and where to find programs, is in its environment. */
export function runScript(
  script: string,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<CommandResult> {
  return runNode([...programArguments(new URL(`../../${script}`, import.meta.url)), ...args], env);
}

function runNode(
  args: readonly string[],
  env: Readonly<Record<string, string>>,
  input?: string,
): Promise<CommandResult> {
  const child = spawn(process.execPath, args, {
    cwd: projectDir,
    env: { PATH: process.env['PATH'], ...env },
    stdio: [input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
  });
  child.stdin?.end(input);
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) {
    child[name]?.on('data', (chunk: Buffer) => {
      output[name] += chunk.toString();
    });
  }
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code) => {
      resolve({ code, ...output });
    });
  });
}

/** Runs the command as a process of its own, which costs ten times as much as `sutra`. */
export function sutraProcess(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
  input?: string,
): Promise<CommandResult> {
  return runNode([...sutraCommand, ...args], env, input);
}

/** These commands take signals, open databases or change the flags of V8. */
const OWN_PROCESS = ['serve', 'dev', 'work', 'simulate', 'db'];

let thread: Worker | null = null;
let lastCommand: Promise<unknown> = Promise.resolve();

/**
 * Runs a command line, in a thread of this process where that makes no difference. With `--full`, each has a process of its own.
 * The thread runs one at a time, so a command that waits for another needs `sutraProcess`.
 */
export function sutra(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
  input?: string,
): Promise<CommandResult> {
  const isReadByNode = Object.keys(env).some((name) => name.startsWith('NODE_') || name === 'TZ');
  const needsProcess = OWN_PROCESS.includes(args[0] ?? '') || isReadByNode || input !== undefined;
  if (needsProcess || isFullRun || !isCompiled) return sutraProcess(args, env, input);
  const result = lastCommand.then(() => runInThread(args, env));
  lastCommand = result.catch(() => {});
  return result;
}

/** As `sutra`, but an exit code other than 0 throws an error that has the fields of the result. */
export async function sutraOrThrow(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<CommandResult> {
  const result = await sutra(args, env);
  if (result.code === 0) return result;
  throw Object.assign(new Error(`sutra ${args.join(' ')} failed: ${result.stderr}`), result);
}

async function runInThread(
  args: readonly string[],
  env: Readonly<Record<string, string>>,
): Promise<CommandResult> {
  const used = thread ?? new Worker(new URL('command-thread.js', import.meta.url), { execArgv: [] });
  thread = null;
  used.ref();
  used.postMessage({ args, env: { PATH: process.env['PATH'], ...env } });
  const [{ result, hasExited }] = await once(used, 'message');
  used.unref();
  if (!hasExited) thread = used;
  return result;
}
