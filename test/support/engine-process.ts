/** An engine as a process of its own, to be killed. */
import { spawn, type ChildProcess } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { createServer } from 'node:net';
import { fileURLToPath } from 'node:url';
import { isCompiled, programArguments, shortLifeArguments } from './program.ts';

/** Node's arguments for the `sutra` command: compiled tests start the one of the build, which is what is installed. */
export const sutraCommand: readonly string[] = isCompiled
  ? [...shortLifeArguments, fileURLToPath(new URL('../../dist/bin/sutra.js', import.meta.url))]
  : programArguments(new URL('../../cli/sutra.ts', import.meta.url));

export class EngineProcess {
  readonly url: string;
  readonly #env: Readonly<Record<string, string>>;
  readonly #command: readonly string[];
  #child: ChildProcess | null = null;
  #errors = '';

  /**
   * Always the same port, so that clients find it again after a kill.
   * @param command Node's arguments before `serve`
   */
  constructor(port: number, env: Readonly<Record<string, string>>, command = sutraCommand) {
    this.#command = command;
    this.url = `http://127.0.0.1:${String(port)}`;
    this.#env = { SUTRA_HTTP_PORT: String(port), SUTRA_ADMIN_OPEN: 'true', ...env };
  }

  /** The end of what it wrote to standard error: for the message of a test that fails. */
  get errors(): string {
    return this.#errors.slice(-4_000);
  }

  /** The last 20,000 characters of it. */
  get log(): string {
    return this.#errors;
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** Resolves once it says that it is ready. */
  start(...flags: string[]): Promise<void> {
    const child = spawn(process.execPath, [...this.#command, 'serve', ...flags], {
      env: { PATH: process.env['PATH'], ...this.#env },
      cwd: fileURLToPath(new URL('.', import.meta.url)),
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#child = child;
    child.stderr.on('data', (chunk: Buffer) => {
      this.#errors = (this.#errors + chunk.toString()).slice(-20_000);
    });
    return new Promise((resolve, reject) => {
      child.stdout.on('data', (chunk: Buffer) => {
        if (chunk.toString().includes('ready at')) resolve();
      });
      child.once('exit', (code, signal) => {
        reject(new Error(`the engine ended before it was ready (${String(code ?? signal)}): ${this.errors}`));
      });
    });
  }

  /** SIGKILL: no handler runs. Resolves when the process is gone. */
  async kill(signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL'): Promise<number | null> {
    const child = this.#child;
    this.#child = null;
    if (child === null || child.exitCode !== null || child.signalCode !== null)
      return child?.exitCode ?? null;
    const gone = new Promise<number | null>((resolve) => child.once('exit', (code) => resolve(code)));
    child.kill(signal);
    return gone;
  }
}

/** The system does not pick these ports, for `listen(0)` or an outgoing connection, and `fetch` blocks none of them. */
const PORTS = { from: 11_000, to: 28_000 };
const givenPorts = new Set<number>();

/** Finds a free port. It is not reserved, but only this function in another test process is likely to pick it. */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = randomInt(PORTS.from, PORTS.to);
    if (givenPorts.has(port)) continue;
    givenPorts.add(port);
    if (await canListenOn(port)) return port;
  }
}

function canListenOn(port: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', (error: NodeJS.ErrnoException) =>
      error.code === 'EADDRINUSE' ? resolve(false) : reject(error),
    );
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
