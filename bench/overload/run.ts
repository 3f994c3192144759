/** `npm run bench:overload` offers the engine three times as many orders as it can complete. */
import { setTimeout as sleep } from 'node:timers/promises';
import { flag, option, optional, positiveNumber, readArguments, wholeNumber } from '../harness/arguments.ts';
import { withCleanup } from '../harness/cleanup.ts';
import { cpuMs } from '../harness/cpu.ts';
import { findServer, type Server } from '../harness/database.ts';
import { deploy, type EngineProcess } from '../harness/engine-process.ts';
import { runBenchmark, type Report } from '../harness/report.ts';
import { sum } from '../harness/statistics.ts';
import { DrivenPeer } from '../peers/driven-peer.ts';
import { perSecond, recordUsage } from '../peers/usage.ts';
import { ArrivalProcess, WorkerProcess, type ArrivalsDone, type WorkersDone } from './processes.ts';
import { startTarget, type StoredInstance } from './target.ts';
import { probeUntilRecovered, watchEngine } from './watch.ts';

const options = readArguments('npm run bench:overload -- [options]', {
  embedded: flag('use the embedded database instead of PostgreSQL'),
  seconds: option(wholeNumber, '60', 'the length of the overload'),
  'capacity-seconds': option(wholeNumber, '10', 'the length of the closed loop that measures the capacity'),
  capacity: optional(positiveNumber, 'orders a second, instead of measuring the capacity'),
  factor: option(positiveNumber, '3', 'the multiple of the capacity that is offered'),
  workers: option(wholeNumber, '64', 'polling workers'),
  'max-tasks': option(wholeNumber, '5', 'tasks in one fetch'),
  connections: option(wholeNumber, '12000', 'the connections of all senders; keep it above max-in-flight'),
  processes: option(wholeNumber, '2', 'sending processes'),
  'max-in-flight': optional(wholeNumber, "the engine's sutra.intake.max-in-flight"),
  'drain-seconds': option(wholeNumber, '300', 'the time in which all accepted orders must be completed'),
});
const { seconds, workers, 'max-tasks': maxTasks } = options;

/** A cold engine would show a low capacity, and so a flattering share of it under overload. */
const WARM_UP_SECONDS = 10;
/** Every connection gets its first request within this time, because the engine closes one that is silent for 15 s. */
const FIRST_USE_SECONDS = 5;

async function measureRound(report: Report, server: Server | null): Promise<void> {
  const limit = options['max-in-flight'];
  const env = limit === undefined ? {} : { SUTRA_INTAKE_MAX_IN_FLIGHT: String(limit) };
  const { engine, readInstances } = await startTarget(server, env);
  await deploy(engine);
  const capacity = options.capacity ?? (await measureCapacity(report, engine));
  report.note(`capacity ${capacity.toFixed(0)} orders/s`);
  const working = new WorkerProcess({ url: engine.url, workers, maxTasks });
  const senders = await startSenders(engine.url, capacity * options.factor);
  const completedPerSecond = await overload(report, engine, senders, working);
  report.record('completed, orders/s', completedPerSecond);
  report.record('completed / capacity', completedPerSecond / capacity, { atLeast: 0.8 });

  const endedAt = performance.now();
  const probeIds = await probeUntilRecovered(report, engine.url);
  const arrivals = await Promise.all(senders.map((sender) => sender.done));
  const acceptedIds = [...arrivals.flatMap(({ instanceIds }) => instanceIds), ...probeIds];
  const giveUpAt = performance.now() + options['drain-seconds'] * 1000;
  while (working.completedCount < acceptedIds.length && performance.now() < giveUpAt) await sleep(100);
  report.record('recovered and drained after, ms', performance.now() - endedAt);
  recordRequests(report, arrivals, await working.stop());
  await engine.stop();
  verify(report, acceptedIds, await readInstances());
}

async function measureCapacity(report: Report, engine: EngineProcess): Promise<number> {
  const peer = new DrivenPeer('sutra', { database: null, start: async () => engine }, { maxTasks });
  await peer.start();
  const usage = await peer.throughput({
    workers,
    seconds: options['capacity-seconds'],
    warmUpSeconds: WARM_UP_SECONDS,
  });
  recordUsage(report, 'capacity', usage);
  return perSecond(usage);
}

async function startSenders(url: string, rate: number): Promise<ArrivalProcess[]> {
  const count = options.processes;
  const connections = Math.ceil(Math.min(options.connections, rate * FIRST_USE_SECONDS) / count);
  const senders = Array.from(
    { length: count },
    (_, index) =>
      new ArrivalProcess({ url, seconds, rate: rate / count, prefix: String(index), connections }),
  );
  await Promise.all(senders.map(({ ready }) => ready));
  return senders;
}

/** Returns the orders that were completed in a second while the senders ran. */
async function overload(
  report: Report,
  engine: EngineProcess,
  senders: readonly ArrivalProcess[],
  working: WorkerProcess,
): Promise<number> {
  const groups = { engine: [engine.pid], senders: senders.map(({ pid }) => pid), workers: [working.pid] };
  const before = Object.entries(groups).map(([name, pids]) => ({ name, pids, usedMs: cpuMs(pids) }));
  await watchEngine(report, engine, Promise.all(senders.map((sender) => sender.offer())));
  for (const { name, pids, usedMs } of before) {
    const spentMs = cpuMs(pids) - usedMs;
    report.record(`${name}: cores used`, spentMs / 1000 / seconds);
    report.record(`${name}: CPU, ms/completed order`, spentMs / working.completedCount);
  }
  return working.completedCount / seconds;
}

function recordRequests(report: Report, arrivals: readonly ArrivalsDone[], work: WorkersDone): void {
  const acceptedMs = arrivals.flatMap((each) => each.acceptedMs);
  const refusedMs = arrivals.flatMap((each) => each.refusedMs);
  const lagMs = arrivals.flatMap((each) => each.lagMs);
  report.record('accepted, orders/s', acceptedMs.length / seconds);
  report.record('refused with 429, orders/s', refusedMs.length / seconds);
  // The engine slows senders down, so an order that finds all connections busy is a normal outcome.
  report.record(
    'found no free connection, orders/s',
    sum(arrivals.map((each) => each.notSentCount)) / seconds,
  );
  report.record("workers' calls refused with 429", work.refusedCount);
  report.recordLatencies("senders' lag", lagMs);
  report.recordLatencies('acceptance', acceptedMs);
  report.recordLatencies('refusal', refusedMs);
  report.recordLatencies('fetch', work.fetchMs);
  report.recordLatencies('completion', work.completionMs);
  const failures = [...arrivals, work].flatMap((each) => each.failures);
  if (failures.length > 0)
    report.fail(`${failures.length} requests failed, the first with: ${String(failures[0])}`);
}

/** Checks in the database that every order that got a 202 has ended, and that no instance is open. */
function verify(report: Report, acceptedIds: readonly string[], instances: readonly StoredInstance[]): void {
  const durations = new Map(instances.map(({ id, durationMs }) => [id, durationMs]));
  const endedMs = acceptedIds.flatMap((id) => durations.get(id) ?? []);
  const openCount = instances.filter(({ durationMs }) => durationMs === null).length;
  report.recordLatencies('instance from start to end', endedMs);
  const summary = `${endedMs.length} of ${acceptedIds.length} accepted orders ended, ${openCount} instances are open`;
  if (endedMs.length === acceptedIds.length && openCount === 0) report.note(summary);
  else report.fail(summary);
}

await runBenchmark('overload', options, async (report) => {
  const server = options.embedded ? null : await findServer(report);
  for (let round = 0; round < options.rounds; round += 1)
    await withCleanup(() => measureRound(report, server));
});
