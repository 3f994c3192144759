/**
 * What no fault of an option does: end the fetching. And what takes the place of a loop that stands still all the same.
 *
 * No option can make the poll loop stand still: each call is given up by a timer, each listener and each handler is on
 * its own. (A function that never returns stops the whole event loop, and nothing in it can help.) So the loop is
 * stopped by the one thing that it trusts, which is the runtime: a timer that never goes off.
 */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { Worker } from '../../worker/index.ts';
import { done, scene, type Options } from './scene.ts';
import { answer, task, type PeerAct, type ScriptedPeer } from './scripted-peer.ts';
import { nextEvent } from './watching.ts';

const STOOD_STILL = 'stood still';
const never = (): Promise<never> => new Promise(() => {});

/** How a function may fail whom it was given to. */
const ways: Readonly<Record<string, () => unknown>> = {
  'never ends': never,
  throws: () => {
    throw new Error('x');
  },
  rejects: () => Promise.reject(new Error('x')),
  'throws what cannot even be looked at': () => {
    throw hostile();
  },
};
const SYNCHRONOUS = ['throws', 'throws what cannot even be looked at'];
const ALL = Object.keys(ways);

/** `instanceof` throws on it, and what it throws is like it. */
function hostile(): unknown {
  const refuse = (): never => {
    throw hostile();
  };
  return new Proxy({}, { get: refuse, getPrototypeOf: refuse });
}

/** By option: how it can fail, and the option, which fails as long as `isBad` says so. */
const callables: Readonly<
  Record<string, readonly [readonly string[], (fail: () => unknown, isBad: () => boolean) => Options]>
> = {
  fetch: [
    ALL,
    (fail, isBad) => ({ fetch: ((...args) => (isBad() ? fail() : fetch(...args))) as typeof fetch }),
  ],
  headers: [ALL, (fail, isBad) => ({ headers: () => (isBad() ? fail() : {}) as Record<string, string> })],
  parseJson: [
    SYNCHRONOUS,
    (fail, isBad) => ({ parseJson: (text): unknown => (isBad() ? fail() : JSON.parse(text)) }),
  ],
  stringify: [
    SYNCHRONOUS,
    (fail, isBad) => ({ stringify: (value) => (isBad() ? (fail() as string) : JSON.stringify(value)) }),
  ],
  classify: [
    SYNCHRONOUS,
    (fail, isBad) => ({
      classify: () => (isBad() ? (fail() as undefined) : undefined),
      channels: {
        work: () => {
          if (isBad()) throw new Error('for classify');
        },
      },
    }),
  ],
  log: [
    ALL,
    (fail, isBad) => ({
      log: () => (isBad() ? fail() : undefined),
      // What there is to log.
      fetch: (...args) => (isBad() ? Promise.reject(new Error('y')) : fetch(...args)),
    }),
  ],
  'the handler': [ALL, (fail, isBad) => ({ channels: { work: () => (isBad() ? fail() : {}) } })],
  'the schema': [
    ALL,
    (fail, isBad) => {
      const validate = (value: unknown): { value: unknown } =>
        isBad() ? (fail() as { value: unknown }) : { value };
      const schema = { '~standard': { version: 1, vendor: 'test', validate } } as const;
      return { channels: { work: { handler: done, schema } } };
    },
  ],
};

/**
 * The first fetch gets one task, and the first after `isBad` another. On a busy machine the worker gives up a late fetch, and
 * its task with it. So a task that `isMissed` for two seconds is handed out again, as an engine does when a lock has run out.
 */
function twoTasks(isBad: () => boolean, isMissed = (_id: string) => false): PeerAct {
  let givenCount = 0;
  let givenAt = 0;
  return (call) => {
    const isNext = givenCount === 0 || (givenCount === 1 && !isBad());
    if (isNext) givenCount += 1;
    const isDue = isNext || (performance.now() - givenAt > 2_000 && isMissed(`t${givenCount}`));
    if (isDue) givenAt = performance.now();
    answer(call, 200, { tasks: isDue ? [task(`t${givenCount}`)] : [] });
  };
}

describe('a worker fetches on', () => {
  for (const [name, [howOften, optionsOf]] of Object.entries(callables)) {
    for (const how of howOften) {
      it(`when ${name} ${how}`, async () => {
        let isBad = true;
        let failCount = 0;
        const fail = (): unknown => {
          failCount += 1;
          return ways[how]?.();
        };
        const lines: string[] = [];
        const logged = optionsOf(fail, () => isBad);
        await scene(
          {
            'fetch-and-lock': twoTasks(
              () => isBad,
              (id) => id === 't2' || failCount === 0,
            ),
          },
          done,
          async ({ peer, worker }) => {
            let pollCount = 0;
            await new Promise<void>((resolve) => {
              worker.on('polling', () => {
                pollCount += 1;
                if (pollCount >= 4 && failCount > 0) resolve();
              });
            });
            isBad = false;
            while (!peer.callsOf('complete').some(({ taskId }) => taskId === 't2')) {
              await nextEvent(worker, 'completed');
            }
            assert.deepEqual(
              lines.filter((line) => line.includes(STOOD_STILL)),
              [],
            );
          },
          {
            concurrency: 2,
            pollTimeout: 'PT0.05S',
            pollMargin: 'PT0.1S',
            log: (line) => void lines.push(line),
            ...logged,
          },
        );
      });
    }
  }
});

/** The next timer for which `isIt` is true is set, and never goes off. */
function loseTimer(context: TestContext, isIt: (ms: number) => boolean): { readonly isLost: () => boolean } {
  const set = globalThis.setTimeout;
  let isLost = false;
  const losing = (work: () => void, ms = 0, ...args: []): NodeJS.Timeout => {
    if (isLost || !isIt(ms)) return set(work, ms, ...args);
    isLost = true;
    return set(() => {}, 0);
  };
  context.mock.method(globalThis, 'setTimeout', losing as typeof setTimeout);
  return { isLost: () => isLost };
}

/** Looked at with each fetch that the peer sees: no two are under way. */
function oneAtATime(act: PeerAct): PeerAct {
  let openCount = 0;
  return (call) => {
    openCount += 1;
    assert.equal(openCount, 1, 'one fetch at a time');
    call.response.once('close', () => (openCount -= 1));
    act(call);
  };
}

describe('a loop that stands still', () => {
  const POLL_MARGIN_MS = 777;
  const options: Options = { concurrency: 1, pollTimeout: 'PT0.1S', pollMargin: 'PT0.777S' };

  /** Another has taken its place, once, and works. */
  async function isReplaced(
    worker: Worker,
    peer: ScriptedPeer,
    lines: readonly string[],
    state: string,
  ): Promise<void> {
    await nextEvent(worker, 'completed');
    const told = lines.filter((line) => line.includes(STOOD_STILL));
    assert.equal(told.length, 1);
    assert.match(told[0] ?? '', new RegExp(`while it was ${state}; another takes its place`));
    assert.equal(worker.health().healthy, true);
    // More than the one fetch that a loop makes by itself.
    await peer.until('fetch-and-lock', peer.callsOf('fetch-and-lock').length + 2);
  }

  it('over a fetch that nothing gives up is replaced, and what that fetch brings in the end is not begun', async (context) => {
    const { isLost } = loseTimer(context, (ms) => ms === POLL_MARGIN_MS);
    let bring = (_answer: Response): void => {};
    let fetchCount = 0;
    const stalling = ((...args: Parameters<typeof fetch>) => {
      fetchCount += 1;
      return fetchCount === 1 ? new Promise<Response>((resolve) => (bring = resolve)) : fetch(...args);
    }) as typeof fetch;
    const begun: string[] = [];
    await scene(
      { 'fetch-and-lock': oneAtATime(twoTasks(() => false)) },
      (seen) => void begun.push(seen.id),
      async ({ worker, peer, lines }) => {
        assert.ok(isLost());
        await isReplaced(worker, peer, lines, 'polling');
        bring(new Response(JSON.stringify({ tasks: [task('late')] })));
        await peer.until('fetch-and-lock', peer.callsOf('fetch-and-lock').length + 2);
        assert.deepEqual(begun, ['t1', 't2']);
      },
      { ...options, fetch: stalling },
    );
  });

  it('in a pause that does not end is replaced', async (context) => {
    // The first pause is of 50 to 100 ms.
    const { isLost } = loseTimer(context, (ms) => ms >= 50 && ms <= 100);
    const tasks = twoTasks(() => false);
    const act: PeerAct = (call) => (call.number === 1 ? answer(call, 500, '') : tasks(call));
    await scene(
      { 'fetch-and-lock': oneAtATime(act) },
      done,
      async ({ worker, peer, lines }) => {
        await isReplaced(worker, peer, lines, 'backing-off');
        assert.ok(isLost());
      },
      options,
    );
  });
});
