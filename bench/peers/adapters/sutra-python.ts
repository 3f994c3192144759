/** Drives Sutra with the Python SDK, in a child process. `sutra_python.py` explains the characters that the two exchange. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { root } from '../../harness/engine-process.ts';
import type { Adapter, AdapterEvents, AdapterOptions } from '../adapter.ts';
import { ORDER_PATH, PULL_CHANNEL } from '../project.ts';
import { order, outcome } from '../unit.ts';

export function makeAdapter({ url, settings }: AdapterOptions, events: AdapterEvents): Adapter {
  const program = settings['isAsync'] ? 'sutra_python_async.py' : 'sutra_python.py';
  const child = spawn('python3', ['-B', join(root, 'bench/peers/adapters', program)], {
    env: {
      PATH: process.env['PATH'],
      PYTHONPATH: join(String(settings['checkout']), 'python'),
      LOAD: JSON.stringify({ url, path: ORDER_PATH, channel: PULL_CHANNEL, order, outcome, ...settings }),
    },
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  // The benchmark notices the end of a driver, but not that of its child.
  child.on('exit', (code) => code === 0 || process.exit(1));
  const waiting: (() => void)[] = [];
  const nextAnswer = (): Promise<void> => new Promise((resolve) => waiting.push(resolve));
  child.stdout.setEncoding('ascii').on('data', (characters: string) => {
    for (const character of characters) {
      if (character === 'b') events.begun();
      else if (character === 'c') events.recorded(1);
      else waiting.shift()?.();
    }
  });
  return {
    start: nextAnswer,
    send() {
      child.stdin.write('s');
      return nextAnswer();
    },
    async stop() {
      child.stdin.end();
      await once(child, 'exit');
    },
  };
}
