/** Starts a driver process (`driver.ts`) and sends it requests. */
import { fork, type ChildProcess } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { onCleanup, stopProcess } from '../harness/cleanup.ts';
import { root } from '../harness/engine-process.ts';
import { sum } from '../harness/statistics.ts';
import type { AdapterOptions } from './adapter.ts';
import type { DriverAnswer, DriverAnswers, DriverRequest } from './driver-protocol.ts';

/** A request may take this much longer than planned. A peer that hangs then fails with an error. */
const TIMEOUT_MS = 60_000;
const DRAIN_TIMEOUT_MS = 30_000;

export class DriverProcess {
  readonly #name: string;
  readonly #child: ChildProcess;

  private constructor(name: string) {
    this.#name = name;
    this.#child = fork(fileURLToPath(new URL('driver.ts', import.meta.url)), [], {
      cwd: root,
      execArgv: ['--import', 'tsx', '--no-deprecation'],
      // The peers' own output would clutter the report.
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      env: { ...process.env, NO_LOG_SUCCESS: '1', NODE_ENV: 'production' },
    });
    onCleanup(() => stopProcess(this.#child, 'SIGKILL'));
  }

  static async start(peer: string, options: AdapterOptions): Promise<DriverProcess> {
    const driver = new DriverProcess(peer);
    await driver.ask({ kind: 'start', peer, options });
    return driver;
  }

  get pid(): number {
    return this.#child.pid ?? NaN;
  }

  /** @throws Error when the driver fails, ends or does not answer */
  ask<Request extends DriverRequest>(request: Request): Promise<DriverAnswers[Request['kind']]> {
    return new Promise((resolve, reject) => {
      const settle = (): void => {
        clearTimeout(timeout);
        this.#child.off('message', onMessage);
        this.#child.off('exit', onExit);
      };
      const onMessage = (message: DriverAnswer): void => {
        settle();
        if (message.kind === 'failed')
          reject(new Error(`${this.#name}: ${request.kind}: ${message.message}`));
        else resolve(message.value as DriverAnswers[Request['kind']]);
      };
      const onExit = (code: number | null): void => {
        settle();
        reject(new Error(`${this.#name}: the driver ended with ${String(code)} at ${request.kind}`));
      };
      const wantedMs = request.kind === 'oneAtATime' ? request.seconds * 1000 : 0;
      const timeout = setTimeout(() => {
        settle();
        reject(new Error(`${this.#name}: the driver did not answer to ${request.kind}`));
      }, TIMEOUT_MS + wantedMs);
      this.#child.on('message', onMessage);
      this.#child.on('exit', onExit);
      this.#child.send(request, (error) => {
        if (error !== null) onExit(this.#child.exitCode);
      });
    });
  }

  async stop(): Promise<void> {
    await this.ask({ kind: 'stop' });
    await stopProcess(this.#child, 'SIGKILL');
  }
}

/** Ends the load, and waits until neither the drivers nor `countStored` know of an unfinished unit. */
export async function drain(
  drivers: readonly DriverProcess[],
  countStored?: () => Promise<number>,
): Promise<void> {
  await Promise.all(drivers.map((driver) => driver.ask({ kind: 'unload' })));
  const giveUpAt = performance.now() + DRAIN_TIMEOUT_MS;
  for (;;) {
    const counts = await Promise.all(drivers.map((driver) => driver.ask({ kind: 'count' })));
    const open = sum(counts.map((count) => count.sent - count.recorded));
    const unfinished = open === 0 && countStored !== undefined ? await countStored() : open;
    if (unfinished === 0) return;
    if (performance.now() > giveUpAt) throw new Error(`${unfinished} units are unfinished after the load`);
    await sleep(20);
  }
}
