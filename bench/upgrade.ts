/** `npm run bench:upgrade` measures the pause of an upgrade from a release, and the estimate of its dry run. See bench/README.md. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { OwnPostgres, sql } from '../test/support/own-servers.ts';
import { releases } from '../test/system/release/release-build.ts';
import { listOf, option, readArguments, wholeNumber } from './harness/arguments.ts';
import { onCleanup, withCleanup } from './harness/cleanup.ts';
import { copyInstances } from './harness/copied-instances.ts';
import { builtCommand, startEngine, type EngineProcess } from './harness/engine-process.ts';
import { runBenchmark, type Report } from './harness/report.ts';

const options = readArguments('npm run bench:upgrade -- [options]', {
  from: option(listOf(String), '0.8.0,0.7.0', 'the releases that write the database'),
  instances: option(wholeNumber, '1000000', 'instances, of which a tenth wait for a worker'),
});

const FILES = [
  { path: 'package.yaml', text: 'labels: { tenant: acme, module: shop, version: 1.0.0 }' },
  {
    path: 'channels.yaml',
    text: 'channels: [{ name: orders, transport: http, bind: POST /channels/orders, ack-mode: on-persist }, { name: check, transport: pull }]',
  },
  { path: 'flows/order.yaml', text: 'steps: [{ start: orders, variable: order }, { call: check }]' },
];

/** The SDK is not used, because it needs an engine of its own release. */
async function post({ url }: EngineProcess, path: string, body: unknown): Promise<unknown> {
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(url + path, { method: 'POST', headers, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`POST ${path} was refused: ${await response.text()}`);
  return response.json();
}

function order(engine: EngineProcess): Promise<unknown> {
  return post(engine, '/channels/orders', { note: 'x'.repeat(300) });
}

async function completeOneTask(engine: EngineProcess): Promise<void> {
  const workerId = 'bench';
  const request = { workerId, channels: ['check'], maxTasks: 1, lockDuration: 'PT1M' };
  const answer = await post(engine, '/sutra/external-tasks/fetch-and-lock', request);
  const [task] = (answer as { tasks: { id: string }[] }).tasks;
  if (task === undefined) throw new Error('no task was waiting');
  await post(engine, `/sutra/external-tasks/${task.id}/complete`, { workerId, result: {} });
}

/** Returns a server with a database that the release has written, of which each round upgrades a copy. */
async function install(version: string): Promise<OwnPostgres> {
  const checkout = releases.find((release) => release.version === version)?.dir;
  if (checkout === undefined) throw new Error(`${version} is not in releases.json`);
  const server = await OwnPostgres.start();
  onCleanup(() => server.stop('SIGQUIT'));
  const engine = await startEngine({ SUTRA_DATASOURCE_URL: server.url() }, { checkout });
  await post(engine, '/admin/deployments', { files: FILES });
  for (let count = 0; count < 10; count++) await order(engine);
  for (let count = 0; count < 9; count++) await completeOneTask(engine);
  await engine.stop();
  await sql(server.url(), ...copyInstances(options.instances / 10), 'VACUUM (ANALYZE)');
  return server;
}

async function upgrade(report: Report, version: string, installed: OwnPostgres): Promise<void> {
  const server = await installed.startStandby({ fsync: 'on' });
  onCleanup(() => server.stop('SIGQUIT'));
  await sql(server.url(), 'SELECT pg_promote()', 'CHECKPOINT');
  const env = { SUTRA_DATASOURCE_URL: server.url() };
  const migrate = (...flags: string[]): Promise<{ stdout: string }> =>
    promisify(execFile)(process.execPath, [builtCommand, 'db', 'migrate', ...flags], { env });
  const timed = async (part: string, work: () => Promise<unknown>): Promise<void> => {
    const startedAt = performance.now();
    await work();
    report.record(`from ${version}, ${part} in s`, (performance.now() - startedAt) / 1000);
  };
  const { plan } = JSON.parse((await migrate('--dry-run', '--json')).stdout) as {
    plan: { estimatedMs: number };
  };
  report.record(`from ${version}, the estimate in s`, plan.estimatedMs / 1000);
  await timed('sutra db migrate', migrate);
  await timed('starting until an order is accepted', async () => order(await startEngine(env)));
}

await runBenchmark('upgrade', options, async (report) => {
  for (const version of options.from) {
    await withCleanup(async () => {
      const installed = await install(version);
      for (let round = 0; round < options.rounds; round++)
        await withCleanup(() => upgrade(report, version, installed));
    });
    const name = `from ${version}`;
    report.recordRatio(
      `${name}, the migration in estimates`,
      `${name}, sutra db migrate in s`,
      `${name}, the estimate in s`,
    );
  }
});
