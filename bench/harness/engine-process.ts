/** Runs the built engine as a child process. */
import { execFile, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join, resolve as resolvePath } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { onCleanup, stopProcess } from './cleanup.ts';
import { HttpClient } from './http-client.ts';
import { sum } from './statistics.ts';

export const root = fileURLToPath(new URL('../..', import.meta.url));

const COMMAND = 'dist/bin/sutra.js';
export const builtCommand = join(root, COMMAND);
const KEPT_LOG_LENGTH = 2_000;

export type Environment = Readonly<Record<string, string>>;

/** Lets orders wait longer than the default, at which a cold engine would refuse some large ones. */
export const NO_REFUSALS: Environment = { SUTRA_INTAKE_MAX_WAIT: 'PT30S' };

export interface EngineProcess {
  readonly pid: number;
  readonly url: string;
  stop(): Promise<void>;
}

export interface Launch {
  readonly checkout?: string;
  readonly nodeOptions?: readonly string[];
  readonly serveFlags?: readonly string[];
}

/** Resolves when the engine is ready. It inherits no environment variable except `PATH`, and stops at the cleanup. */
export async function startEngine(env: Environment, launch: Launch = {}): Promise<EngineProcess> {
  const { checkout = root, nodeOptions = [], serveFlags = [] } = launch;
  const command = resolvePath(checkout, COMMAND);
  if (!existsSync(command)) throw new Error(`${command} is missing: run \`npm run build\` first`);
  return startServer(process.execPath, [...nodeOptions, command, 'serve', ...serveFlags], {
    SUTRA_HTTP_PORT: '0',
    SUTRA_ADMIN_OPEN: 'true',
    ...env,
  });
}

/** Resolves when the program prints `ready at <url>`. */
export async function startServer(
  program: string,
  args: readonly string[],
  env: Environment,
): Promise<EngineProcess> {
  const child = spawn(program, args, {
    env: { PATH: process.env['PATH'], ...env },
    cwd: join(root, 'bench'),
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const stop = (): Promise<void> => stopProcess(child, 'SIGTERM');
  onCleanup(stop);
  let log = '';
  for (const output of [child.stdout, child.stderr])
    output.on('data', (chunk: Buffer) => (log = (log + chunk.toString()).slice(-KEPT_LOG_LENGTH)));
  const url = await new Promise<string>((resolve, reject) => {
    createInterface(child.stdout).on('line', (line) => {
      const found = /ready at (\S+)/.exec(line)?.[1];
      if (found !== undefined) resolve(found);
    });
    child.once('error', reject);
    child.once('close', (code) =>
      reject(new Error(`the engine exited with ${String(code)} before it was ready: ${log}`)),
    );
  });
  return { pid: child.pid ?? NaN, url, stop };
}

/** Runs a `sutra` command against the engine, and throws if it fails. */
export async function runCommand({ url }: EngineProcess, ...args: readonly string[]): Promise<void> {
  await promisify(execFile)(process.execPath, [builtCommand, ...args, '--url', url]);
}

export function deploy(engine: EngineProcess, folder = join(root, 'bench/package')): Promise<void> {
  return runCommand(engine, 'deploy', folder);
}

/** Reads `/metrics` once. The returned function adds up the samples of a metric whose labels contain `label`. */
export async function readMetrics(url: string): Promise<(metric: string, label?: string) => number> {
  const client = new HttpClient(url, 1);
  const { text } = await client.get('/metrics').finally(() => client.close());
  return (metric, label = '') => {
    const samples = text
      .split('\n')
      .filter((line) => line.split(/[ {]/)[0] === metric && line.includes(label));
    return sum(samples.map((line) => Number(line.split(' ').at(-1))));
  };
}
