/**
 * `npm run bench:steady` measures the steady state: the engine takes small orders as fast as it can, while it deletes the old
 * ones and autovacuum frees their space. Nothing else vacuums or analyses the database.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { option, readArguments, wholeNumber } from './harness/arguments.ts';
import { withCleanup } from './harness/cleanup.ts';
import { Database, findServer, type Server } from './harness/database.ts';
import { NO_REFUSALS, startEngine } from './harness/engine-process.ts';
import { runBenchmark, type Report } from './harness/report.ts';
import { drain, DriverProcess } from './peers/driver-process.ts';
import { deployProject } from './peers/project.ts';
import { settingsOf } from './peers/settings.ts';
import { measureUsage, perSecond, recordUsage, totalUsage, type Usage } from './peers/usage.ts';

const options = readArguments('npm run bench:steady -- [options]', {
  minutes: option(wholeNumber, '10', 'the length of a round; at least 4'),
  workers: option(wholeNumber, '64', 'workers'),
  checkout: option(String, '.', 'the built checkout to measure'),
});

const MINUTE_MS = 60_000;
const RETENTION = {
  SUTRA_INSTANCE_RETENTION: 'PT1M',
  SUTRA_INBOX_RETENTION: 'PT1M',
  SUTRA_INSTANCE_RETENTION_SWEEP_INTERVAL: 'PT5S',
};

interface Minute {
  readonly usage: Usage;
  readonly databaseBytes: number;
  readonly instanceCount: number;
}

async function runMinutes(report: Report, server: Server): Promise<Minute[]> {
  const { minutes: minuteCount, workers, checkout } = options;
  const database = await Database.create(server);
  if ((await database.count("SELECT current_setting('autovacuum')::boolean::integer AS count")) === 0)
    throw new Error('autovacuum is off; it must be on');
  const engine = await startEngine(
    { SUTRA_DATASOURCE_URL: database.url, ...NO_REFUSALS, ...RETENTION },
    { checkout },
  );
  await deployProject(engine);
  const settings = settingsOf('sutra-sdk', workers, {});
  const driver = await DriverProcess.start('sutra-sdk', {
    url: engine.url,
    role: 'all',
    workers,
    isLatency: false,
    settings,
  });
  const system = { drivers: [driver], serverPid: engine.pid, database };
  const minutes: Minute[] = [];
  await driver.ask({ kind: 'load' });
  while (minutes.length < minuteCount) {
    const usage = await measureUsage(system, () => sleep(MINUTE_MS, undefined));
    const databaseBytes = await database.count('SELECT pg_database_size(current_database()) AS count');
    const instanceCount = await database.count('SELECT count(*) FROM instance');
    minutes.push({ usage, databaseBytes, instanceCount });
    const size = `${Math.round(databaseBytes / 1e6)} MB, ${instanceCount} instances`;
    report.note(`minute ${minutes.length}: ${Math.round(perSecond(usage))} orders/s, ${size}`);
  }
  await drain([driver], () => database.count('SELECT count(*) FROM instance WHERE ended_at IS NULL'));
  return minutes;
}

function recordRound(report: Report, minutes: readonly Minute[]): void {
  const [first, second, ...later] = minutes;
  const [middle, last] = [minutes[Math.ceil(minutes.length * 0.7) - 1], later.at(-1)];
  if (
    first === undefined ||
    second === undefined ||
    middle === undefined ||
    last === undefined ||
    middle === last
  )
    throw new Error('--minutes must be at least 4');
  recordUsage(report, 'first minute, without deleting', first.usage);
  recordUsage(report, 'steady', totalUsage(later.map(({ usage }) => usage)));
  report.record('steady: database, kB/kept order', last.databaseBytes / 1000 / last.instanceCount);
  report.record('rate of the last minute / the second', perSecond(last.usage) / perSecond(second.usage), {
    atLeast: 0.9,
  });
  report.record('size at the end / after 70 % of the time', last.databaseBytes / middle.databaseBytes, {
    atMost: 1.1,
  });
}

await runBenchmark('steady', options, async (report) => {
  const server = await findServer(report);
  for (let round = 0; round < options.rounds; round += 1)
    recordRound(report, await withCleanup(() => runMinutes(report, server)));
});
