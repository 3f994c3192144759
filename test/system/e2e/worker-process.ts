/** Runs a worker of the examples as a process of its own. */
import { spawn, type ChildProcess } from 'node:child_process';
import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { projectDir } from '../../support/command.ts';

export function isInstalled(program: string): boolean {
  return (process.env['PATH'] ?? '').split(delimiter).some((path) => {
    try {
      accessSync(join(path, program), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}

export class WorkerProcess {
  readonly #child: ChildProcess;
  readonly #closed: Promise<number | null>;
  output = '';
  isEnded = false;

  constructor([program, ...args]: readonly [string, ...string[]], env = {}) {
    this.#child = spawn(program, args, {
      cwd: projectDir,
      env: { PATH: process.env['PATH'], PYTHONDONTWRITEBYTECODE: '1', ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on('data', (chunk: Buffer) => {
        this.output = (this.output + chunk.toString()).slice(-20_000);
      });
    }
    this.#closed = new Promise((resolve) => {
      this.#child.once('close', (code) => {
        this.isEnded = true;
        resolve(code);
      });
    });
  }

  end(signal: 'SIGTERM' | 'SIGKILL'): Promise<number | null> {
    this.#child.kill(signal);
    return this.#closed;
  }
}
