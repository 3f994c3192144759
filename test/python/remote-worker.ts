/** A worker of the Python SDK with the face of a TypeScript one. Its handlers stay here, and remote_worker.py asks them what to do. */
import { spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { createInterface } from 'node:readline';
import { CallError } from '../../worker/index.ts';
import { PYTHON_ENV, pythonFile } from './python.ts';

export class PythonWorker extends EventEmitter {
  #options;
  #child;
  #closed;
  /** By attempt. */
  #runs = new Map();

  constructor(options) {
    super();
    this.#options = options;
  }

  async start() {
    const { channels, log, env, ...options } = this.#options;
    const args = [
      pythonFile('remote_worker.py'),
      JSON.stringify({ ...options, channels: Object.keys(channels) }),
    ];
    this.#child = spawn('python3', args, { env: { ...PYTHON_ENV, ...env } });
    this.#closed = once(this.#child, 'close');
    this.#child.stdin.on('error', () => {});
    createInterface(this.#child.stderr).on('line', log);
    createInterface(this.#child.stdout).on('line', (line) => this.#take(JSON.parse(line)));
    await Promise.race([once(this, 'started'), this.#closed]);
  }

  async stop() {
    if (!this.#child.killed) this.#child.kill('SIGTERM');
    await this.#closed;
  }

  #take({ kind, key, ...message }) {
    if (kind === 'begun') void this.#handle(key, message.task);
    else if (kind === 'answered') this.#runs.get(key)?.answers[message.number](message);
    else if (kind === 'aborted') this.#runs.get(key)?.controller.abort(new Error(message.reason));
    else this.emit(kind, message);
  }

  async #handle(key, task) {
    const run = { controller: new AbortController(), answers: [] };
    this.#runs.set(key, run);
    const tell = (action, value, number) =>
      this.#child.stdin.write(`${JSON.stringify({ key, action, value, number })}\n`);
    const ask = (action) => (value) =>
      new Promise((resolve, reject) => {
        const count = run.answers.push(({ error, result }) =>
          error ? reject(new CallError(error, null, null)) : resolve(result),
        );
        tell(action, value, count - 1);
      });
    const context = {
      signal: run.controller.signal,
      extend: ask('extend'),
      progress: ask('progress'),
      returnAtLockEnd: (result) => tell('return-at-lock-end', result),
    };
    try {
      tell('return', await this.#options.channels[task.channel](task, context));
    } catch ({ name, message, code, variables, retryAfter, outcome }) {
      tell('raise', { name, message, code, variables, retryAfter, outcome });
    }
    this.#runs.delete(key);
  }
}
