/** Removes the processes, databases and folders of a benchmark: at its end, after an error, and on a signal. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const STOP_TIMEOUT_MS = 10_000;

const steps: (() => Promise<unknown>)[] = [];
let cleaning = Promise.resolve();

/** Adds a step to the innermost `withCleanup`. The steps run in reverse order. */
export function onCleanup(step: () => Promise<unknown>): void {
  steps.push(step);
}

/** Runs `work`, and then the steps that it added. Calls may be nested, but must not run concurrently. */
export async function withCleanup<Result>(work: () => Promise<Result>): Promise<Result> {
  const outerCount = steps.length;
  try {
    return await work();
  } finally {
    await cleanUp(outerCount);
  }
}

export function cleanUpOnSignals(): void {
  for (const signal of ['SIGINT', 'SIGTERM']) {
    process.on(signal, () => void cleanUp(0).then(() => process.exit(130)));
  }
}

function cleanUp(keptCount: number): Promise<void> {
  cleaning = cleaning.then(async () => {
    while (steps.length > keptCount) {
      try {
        await steps.pop()?.();
      } catch (error) {
        process.exitCode = 1;
        console.error(`a step of the cleanup failed: ${String(error)}`);
      }
    }
  });
  return cleaning;
}

export async function stopProcess(child: ChildProcess, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const timeout = setTimeout(() => child.kill('SIGKILL'), STOP_TIMEOUT_MS);
  child.kill(signal);
  await once(child, 'exit');
  clearTimeout(timeout);
}

export async function temporaryFolder(parent = tmpdir()): Promise<string> {
  const path = await mkdtemp(join(parent, 'sutra-bench-'));
  onCleanup(() => rm(path, { recursive: true, force: true }));
  return path;
}
