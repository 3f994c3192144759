/**
 * Faults that outlast a worker's patience. A connection that stays silent for ever is left after the time of its call,
 * and the call is made again; and a worker that cannot fetch for long says so once, and once that it can again.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { RetryableError, Worker, type Task, type WorkerOptions } from '../../../worker/index.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { pause } from '../../support/fault-load.ts';
import { endlessFaultNames, type FaultName } from '../../support/fault-proxy-faults.ts';
import { FaultProxy, type CallKind } from '../../support/fault-proxy.ts';
import { allOrdersEnded, auditOrders } from './worker-audit.ts';
import { CallRecord } from './worker-calls.ts';
import { followWorker, WorkerLedger } from './worker-ledger.ts';
import { channelOf, ordersPathOf, processOf, type Order, type OrderKind } from './worker-package.ts';
import { WorkerStage } from './worker-stage.ts';
import { isReachedInTime, isReachedWhileMoving } from './worker-tempo.ts';

/** As many as the worker has slots. */
const ORDERS = 8;
/** Where no fetch stays silent, none is given up: a slow answer would be a second fault beside the one that is tried. */
const POLL = { pollTimeout: 'PT1S', pollMargin: 'PT30S', callTimeout: 'PT1S' };
/** Where one does, a fetch that waits is given 1.5 s in all. */
const IMPATIENT = { pollMargin: 'PT0.5S' };
const POLL_SECONDS = 1.5;
const CALL_SECONDS = 1;
/** The first pause after a failure is a tenth of it. */
const BOUND_SECONDS = 1;
/** A third of the lock, a call's time and a pause fit into it twice. */
const LOCK_DURATION = 'PT12S';
/** The first report stays struck until the last order's is, which takes long on a busy machine. */
const REPORT_LOCK_DURATION = 'PT1M';
/** With all scenarios at once, a busy machine answers no call within its timeout. */
const SIDE_BY_SIDE = 4;
/** Longer than the lock: without the extension that is repeated it would end too late. */
const LONG_MS = 12_500;
const UNHEALTHY_SECONDS = 1;
/** So that it could say it several times. */
const LONG_FAULT_MS = 2_500;
const patienceMs = 30_000;
const limit = { timeout: 150_000 };

const struckCalls = [
  ['complete', 'plain'],
  ['failure', 'retried'],
  ['extend-lock', 'long'],
] as const satisfies readonly (readonly [CallKind, OrderKind])[];
const longFaults = ['html-500', 'half-open-before', 'refused', 'unauthorized-401'] as const;

const scenarios = [
  ...endlessFaultNames.flatMap((fault) => [
    `fetch-${fault}`,
    ...struckCalls.map(([call]) => `${call}-${fault}`),
  ]),
  ...longFaults.map((fault) => `long-${fault}`),
];

interface Scene {
  readonly stage: WorkerStage;
  readonly scenario: string;
  readonly proxy: FaultProxy;
  readonly worker: Worker;
  readonly ledger: WorkerLedger;
  readonly calls: CallRecord;
  readonly lines: readonly string[];
}

/** All its orders end exactly once, whatever `act` does. */
async function audited(
  stage: WorkerStage,
  scenario: string,
  act: (scene: Scene) => Promise<void>,
  options: Partial<WorkerOptions> = {},
): Promise<void> {
  const proxy = await FaultProxy.start(stage.engine.url);
  const ledger = new WorkerLedger();
  const calls = new CallRecord();
  const lines: string[] = [];
  const worker = new Worker({
    transport: 'poll',
    baseUrl: proxy.url,
    concurrency: ORDERS,
    lockDuration: LOCK_DURATION,
    ...POLL,
    channels: { [channelOf(scenario)]: (task: Task) => handle(task, ledger) },
    fetch: calls.fetch,
    log: (line) => void lines.push(line),
    ...options,
  });
  followWorker(worker, ledger);
  await worker.start();
  try {
    await worker.ready();
    // The scene begins here, for the log as for the events: a slow first fetch has rightly been complained of.
    lines.length = 0;
    await act({ stage, scenario, proxy, worker, ledger, calls, lines });
    await allOrdersEnded(stage, processOf(scenario), patienceMs);
  } finally {
    await worker.stop();
    await proxy.stop();
  }
  await auditOrders(stage.database, processOf(scenario), ledger);
  assert.equal(ledger.orders.size, ORDERS);
}

async function handle(task: Task, ledger: WorkerLedger): Promise<unknown> {
  const order = task.body as Order;
  const { mark } = ledger.begin(task, order);
  if (order.kind === 'long') await pause(LONG_MS);
  if (order.kind === 'retried' && ledger.runsOf(order.n).length === 1) {
    throw new RetryableError('not today', { retryAfter: 'PT0.1S' });
  }
  return { n: order.n, mark };
}

/** All at once, so that their calls are, too. */
async function send({ stage, scenario, ledger }: Scene, kind: OrderKind): Promise<void> {
  const sendOne = async (n: number): Promise<void> => {
    const { answer } = await stage.client.insist('POST', ordersPathOf(scenario), { n, kind } satisfies Order);
    assert.equal(answer.status, 202, JSON.stringify(answer));
    ledger.noteOrder(n, kind, String(answer.body['instanceId']));
  };
  await Promise.all(Array.from({ length: ORDERS }, (_, n) => sendOne(n)));
}

/** However long that takes, while the worker moves on. */
async function until({ stage, ledger, calls }: Scene, what: string, isIt: () => boolean): Promise<void> {
  const moved = (): number => ledger.movedCount + calls.made.length;
  assert.ok(await isReachedWhileMoving(isIt, moved, stage.engine.url, 30), what);
}

async function leavesSilentFetch(scene: Scene, fault: FaultName): Promise<void> {
  const { stage, proxy, worker, calls } = scene;
  const errors: string[] = [];
  worker.on('poll-failed', ({ error }) => errors.push(error.message));
  // The next one waits for tasks, so it is given the longest time.
  await until(scene, 'it waits for tasks', () => calls.made.length >= 2);
  proxy.strike(fault, ['fetch']);
  await until(scene, 'a fetch is struck', () => proxy.struckCount('fetch') >= 1);
  await send(scene, 'plain');
  await proxy.calm();
  const calmAt = performance.now();
  const seconds = POLL_SECONDS + BOUND_SECONDS;
  const hasPolled = (): boolean => proxy.hasPolledSince(calmAt);
  assert.ok(await isReachedInTime(hasPolled, stage.engine.url, seconds), 'it polls on another connection');
  assert.deepEqual(errors[0], 'no complete answer within 1500 ms', 'it has left the one that stayed silent');
}

async function repeatsSilentCall(
  scene: Scene,
  fault: FaultName,
  call: CallKind,
  kind: OrderKind,
): Promise<void> {
  const { stage, proxy, ledger, calls } = scene;
  proxy.strike(fault, [call]);
  // Before any call's timer, which has been running for a moment when `fetch` is called.
  const struckAt = performance.now();
  await send(scene, kind);
  // Not by the server's steps: while one of them takes long, locks would run out under the fault.
  for (let look = 0; look < patienceMs / 10 && proxy.struckPaths.size < ORDERS; look += 1) await pause(10);
  assert.equal(proxy.struckPaths.size, ORDERS, `each ${call} is struck`);
  await proxy.calm();
  const before = new Map([...calls.ofKind(call)].map(([path, { length }]) => [path, length]));
  // One that was on its way at the fault's end gets through.
  const isRepeated = (): boolean =>
    [...calls.ofKind(call)].every(
      ([path, made]) =>
        made.length > (before.get(path) ?? 0) ||
        made.some((one) => one.endedAt !== null && one.abandonedFor === null),
    );
  const seconds = CALL_SECONDS + BOUND_SECONDS;
  assert.ok(await isReachedInTime(isRepeated, stage.engine.url, seconds), `each ${call} is made again`);
  await allOrdersEnded(stage, processOf(scene.scenario), patienceMs);
  for (const [first, second] of calls.ofKind(call).values()) {
    assert.ok(first !== undefined && second !== undefined);
    assert.equal(first.abandonedFor, 'Error: no complete answer within 1000 ms');
    assert.ok((first.endedAt ?? 0) - struckAt >= CALL_SECONDS * 1_000, 'not before its time');
    // The first extension comes seconds after the strike. Half: the call is seen only after its timer has begun.
    assert.ok((first.endedAt ?? 0) - first.startedAt >= CALL_SECONDS * 500, 'nor soon after it began');
    assert.equal(second.body, first.body, 'the very same call');
    if (call === 'complete') assert.match(first.body, /"completionId":"[^"]+"/);
  }
  const isOver = (): boolean => ledger.runs.every(({ outcome }) => outcome !== null);
  await until(scene, 'the worker has heard of each end', isOver);
  if (kind === 'retried') return;
  assert.deepEqual(
    ledger.runs.map(({ outcome }) => outcome),
    Array.from({ length: ORDERS }, () => 'accepted'),
    'the work was done once, and its result was taken under that lock',
  );
}

async function saysUnhealthyOnce(scene: Scene, fault: FaultName): Promise<void> {
  const { stage, proxy, worker, lines } = scene;
  const said: string[] = [];
  let tookMs = 0;
  worker.on('unhealthy', ({ reason, since }) => {
    said.push(`unhealthy: ${reason}`);
    tookMs = Date.now() - since.getTime();
  });
  worker.on('healthy', () => said.push('healthy'));
  assert.equal(worker.health().healthy, true);
  proxy.strike(fault);
  // A fetch that was under way before, one that is struck, the time that is named, and the two looks a second.
  const seconds = 2 * POLL_SECONDS + UNHEALTHY_SECONDS + BOUND_SECONDS;
  const hasSaid = (): boolean => said.length > 0;
  assert.ok(await isReachedInTime(hasSaid, stage.engine.url, seconds), `it says so: ${lines.join('\n')}`);
  // The two clocks are read one after the other, and one of them in whole milliseconds.
  assert.ok(tookMs >= UNHEALTHY_SECONDS * 1_000 - 2, `not before its time: ${String(tookMs)} ms`);
  await send(scene, 'plain');
  await pause(LONG_FAULT_MS);
  const { healthy, failingSince, lastError } = worker.health();
  assert.ok(!healthy && failingSince !== null && lastError !== null);
  assert.equal(said.length, 1, said.join('\n'));
  await proxy.calm();
  const isHealthy = (): boolean => worker.health().healthy;
  assert.ok(await isReachedInTime(isHealthy, stage.engine.url), `it is well again: ${lines.join('\n')}`);
  await allOrdersEnded(stage, processOf(scene.scenario), patienceMs);
  await pause(LONG_FAULT_MS);
  assert.equal(said.length, 2, said.join('\n'));
  assert.match(said[0] ?? '', /^unhealthy: no fetch succeeds: ./);
  assert.equal(said[1], 'healthy');
  const told = (word: string): number => lines.filter((line) => line.startsWith(word)).length;
  assert.deepEqual([told('not healthy: no fetch succeeds: '), told('healthy again')], [1, 1]);
}

for (const target of postgresqlOnly()) {
  describe(`a worker under long faults, on ${target.name}`, { concurrency: SIDE_BY_SIDE }, () => {
    let stage: WorkerStage;
    before(async () => {
      stage = await WorkerStage.start(target, scenarios);
    });
    after(() => stage.stop());

    for (const fault of endlessFaultNames) {
      it(`leaves a fetch that stays ${fault} for ever, and fetches on another connection`, limit, () =>
        audited(stage, `fetch-${fault}`, (scene) => leavesSilentFetch(scene, fault), {
          ...IMPATIENT,
          lockDuration: 'PT2S',
        }),
      );

      for (const [call, kind] of struckCalls) {
        it(`leaves a ${call} that stays ${fault} for ever, and makes the same call again`, limit, () =>
          audited(stage, `${call}-${fault}`, (scene) => repeatsSilentCall(scene, fault, call, kind), {
            lockDuration: call === 'extend-lock' ? LOCK_DURATION : REPORT_LOCK_DURATION,
          }),
        );
      }
    }

    for (const fault of longFaults) {
      it(`says once that it is not healthy, and once that it is again, when ${fault} lasts`, limit, () =>
        audited(stage, `long-${fault}`, (scene) => saysUnhealthyOnce(scene, fault), {
          ...(fault === 'half-open-before' ? IMPATIENT : {}),
          unhealthyAfter: `PT${String(UNHEALTHY_SECONDS)}S`,
        }),
      );
    }
  });
}
