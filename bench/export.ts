/** `npm run bench:export` times `sutra export` on a large table. See bench/README.md. */
import { createReadStream } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { listOf, option, readArguments, wholeNumber } from './harness/arguments.ts';
import { callJson } from './harness/call-json.ts';
import { temporaryFolder, withCleanup } from './harness/cleanup.ts';
import { copyInstances } from './harness/copied-instances.ts';
import { cpuMs, residentBytes } from './harness/cpu.ts';
import { Database, findServer } from './harness/database.ts';
import { runCommand, startEngine, type EngineProcess } from './harness/engine-process.ts';
import { runBenchmark, type Report } from './harness/report.ts';

/** This many instances really run, and the others are copies. */
const RUN_COUNT = 100;

const FILES = {
  'package.yaml': 'labels: { tenant: bench, module: export, version: 1.0.0 }',
  'flows/booking.yaml': `variables: { card: { sensitive: true } }
steps:
  - { id: price, set: { fee: =booking.nights * 12.5 } }
  - { id: approve, user-task: Approve, output: review }
  - { id: total, set: { total: =fee + booking.nights * 100 } }
  - end: booked`,
};

/** The copies get ends of their own, in groups as large as a busy commit, and user tasks. */
const SPREAD_COPIES = [
  `UPDATE instance SET ended_at = ended_at - abs(hashtext(id::text) % (SELECT count(*) / 50 + 1 FROM copy_id)) * interval '1 second'`,
  `INSERT INTO ended_user_task
   SELECT copied.*
   FROM copy_id JOIN ended_user_task AS t ON t.instance_id = copy_id.original,
     jsonb_populate_record(t, jsonb_build_object('id', copy_id.id, 'instance_id', copy_id.id)) AS copied`,
];

async function book({ url }: EngineProcess, count: number): Promise<void> {
  for (let number = 0; number < count; number += 1) {
    const booking = { customer: `customer-${number}`, nights: 1 + (number % 9), card: '4000056655665556' };
    await callJson(`${url}/sutra/processes/booking/start`, { variables: { booking } });
    const { userTasks } = await callJson<{ userTasks: { id: string }[] }>(`${url}/sutra/user-tasks`);
    for (const { id } of userTasks)
      await callJson(`${url}/sutra/user-tasks/${id}/complete`, { variables: { approved: true } });
  }
}

async function measureFile(path: string): Promise<{ readonly lineCount: number; readonly bytes: number }> {
  let [lineCount, bytes] = [0, 0];
  for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    for (let at = chunk.indexOf('\n'); at >= 0; at = chunk.indexOf('\n', at + 1)) lineCount += 1;
  }
  return { lineCount, bytes };
}

async function measure(report: Report, size: number, rounds: number): Promise<void> {
  const database = await Database.create(await findServer(report));
  const engine = await startEngine({ SUTRA_DATASOURCE_URL: database.url });
  const files = Object.entries(FILES).map(([path, text]) => ({ path, text }));
  await callJson(`${engine.url}/admin/deployments`, { files });
  await book(engine, RUN_COUNT);
  await database.query([...copyInstances(size / RUN_COUNT), ...SPREAD_COPIES].join(';'));
  await database.settle();
  const folder = await temporaryFolder();
  for (let round = 0; round < rounds; round += 1) {
    const output = join(folder, 'ended.jsonl');
    const secondsOfRun = async (): Promise<number> => {
      const beganAt = performance.now();
      await runCommand(engine, 'export', '--cursor', join(folder, `cursor-${round}`), '--output', output);
      return (performance.now() - beganAt) / 1000;
    };
    const cpuBeforeMs = cpuMs([engine.pid]);
    const seconds = await secondsOfRun();
    report.record(
      `${size}: the engine's CPU for an instance, ms`,
      (cpuMs([engine.pid]) - cpuBeforeMs) / size,
    );
    report.record(`${size}: all, s`, seconds);
    report.record(`${size}: instances a second`, size / seconds);
    report.record(`${size}: nothing new, s`, await secondsOfRun());
    await book(engine, RUN_COUNT);
    report.record(`${size}: ${RUN_COUNT} new, s`, await secondsOfRun());
    report.record(`${size}: the engine's memory, MB`, residentBytes(engine.pid) / 1e6);
    const { lineCount, bytes } = await measureFile(output);
    report.record(`${size}: a line, bytes`, bytes / lineCount);
    const endedCount = await database.count('SELECT count(ended_at) FROM instance');
    if (lineCount !== endedCount)
      report.fail(`${endedCount} instances have ended, and ${lineCount} were exported`);
    await rm(output);
  }
}

const options = readArguments('npm run bench:export -- [options]', {
  instances: option(listOf(wholeNumber), '100000,1000000', 'the numbers of ended instances'),
});
await runBenchmark('export', options, async (report) => {
  for (const size of options.instances) await withCleanup(() => measure(report, size, options.rounds));
});
