/** Starts the child processes that send orders and complete tasks, and collects their results. */
import { fork, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { onCleanup, stopProcess } from '../harness/cleanup.ts';
import { root } from '../harness/engine-process.ts';
import type { ArrivalMessage, ArrivalOptions } from './arrivals.ts';
import type { OverloadWorkerOptions, WorkerMessage } from './workers.ts';

export type ArrivalsDone = Extract<ArrivalMessage, { kind: 'done' }>;
export type WorkersDone = Extract<WorkerMessage, { kind: 'done' }>;

export class ArrivalProcess {
  readonly ready: Promise<void>;
  readonly done: Promise<ArrivalsDone>;
  readonly #child: ChildProcess;

  constructor(options: ArrivalOptions) {
    this.#child = forkLoad('overload/arrivals.ts', options);
    this.ready = waitForMessage(this.#child, 'ready').then(() => undefined);
    this.done = waitForMessage<ArrivalsDone>(this.#child, 'done');
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  /** Starts the load, and resolves when the last order has been offered. */
  async offer(): Promise<void> {
    this.#child.send('go');
    await waitForMessage(this.#child, 'ended');
  }
}

export class WorkerProcess {
  readonly done: Promise<WorkersDone>;
  completedCount = 0;
  readonly #child: ChildProcess;

  constructor(options: OverloadWorkerOptions) {
    this.#child = forkLoad('overload/workers.ts', options);
    this.done = waitForMessage<WorkersDone>(this.#child, 'done');
    this.#child.on('message', (message: WorkerMessage) => {
      if (message.kind === 'progress') this.completedCount = message.completedCount;
    });
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  /** Resolves when every worker has finished what it had fetched. */
  stop(): Promise<WorkersDone> {
    if (this.#child.connected) this.#child.send('stop');
    return this.done;
  }
}

function forkLoad(file: string, options: unknown): ChildProcess {
  const child = fork(join(root, 'bench', file), {
    execArgv: ['--import', 'tsx'],
    env: { ...process.env, LOAD_OPTIONS: JSON.stringify(options) },
  });
  onCleanup(() => stopProcess(child, 'SIGKILL'));
  return child;
}

/** Rejects if the process exits before it has sent a message of this kind. */
function waitForMessage<Message extends { readonly kind: string } = ArrivalMessage>(
  child: ChildProcess,
  kind: Message['kind'],
): Promise<Message> {
  const received = new Promise<Message>((resolve, reject) => {
    child.on('message', (message: Message) => {
      if (message.kind === kind) resolve(message);
    });
    child.once('exit', (code) => {
      reject(new Error(`a process of the load ended with ${String(code)} before its ${kind}`));
    });
  });
  // The caller may await the promise only later, so an early rejection must not count as unhandled.
  received.catch(() => {});
  return received;
}
