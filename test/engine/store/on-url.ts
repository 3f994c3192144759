/** An engine on a database URL, and the order by which tests see that it works there. */
import assert from 'node:assert/strict';
import { loadSettings } from '../../../config/load.ts';
import { startEngine } from '../../../server/engine.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { recordEvidence } from '../../support/evidence.ts';
import { simpleOrder } from '../../support/packages.ts';

export const ORDER = { city: 'Łódź', path: 'C:\\x00', amount: 5 };

/** Starts an engine, gives it to `use` with the lines of its log, and stops it. Without a URL, its database is the embedded one. */
export async function withEngine<Result>(
  url: string | undefined,
  use: (engine: TestEngine, lines: string[]) => Promise<Result>,
  env: Record<string, string> = {},
): Promise<Result> {
  const { settings, secrets } = loadSettings({
    env: { SUTRA_HTTP_PORT: '0', SUTRA_ADMIN_OPEN: 'true', SUTRA_DATASOURCE_URL: url, ...env },
    cwd: import.meta.dirname,
  });
  const log = collectingLog();
  const engine = new TestEngine(await startEngine({ settings, secrets, log }), log);
  recordEvidence('postgresql');
  let result: Result;
  try {
    result = await use(engine, log.lines);
  } catch (error) {
    // An unclean stop must not hide the failure that caused it.
    await engine.engine.stop('test failed');
    throw error;
  }
  await engine.stop();
  return result;
}

export async function beginOrder(engine: TestEngine): Promise<string> {
  await engine.deploy(simpleOrder());
  const answer = await engine.post('/channels/orders', ORDER);
  assert.equal(answer.status, 202, JSON.stringify(answer.body));
  return answer.body.instanceId;
}

/** Completes the one task that waits, and checks its body and the time of its instance. */
export async function finishOrder(engine: TestEngine): Promise<string> {
  const task = await engine.fetchTask('work');
  assert.deepEqual(task.body, { payload: ORDER });
  assert.equal((await engine.complete(task, {})).status, 200);
  const { status, createdAt } = await engine.ended(task.instanceId);
  assert.equal(status, 'completed');
  assert.ok(Math.abs(Date.parse(createdAt) - Date.now()) < 600_000, createdAt);
  return task.instanceId;
}

export async function runOrder(engine: TestEngine): Promise<void> {
  await beginOrder(engine);
  await finishOrder(engine);
}

/** Defaults of a database that differ from PostgreSQL's own in all that the engine depends on. */
export function oddDefaults(url: string): string[] {
  return [
    `default_transaction_isolation = 'serializable'`,
    `bytea_output = 'escape'`,
    `DateStyle = 'SQL, DMY'`,
    `TimeZone = 'Asia/Kathmandu'`,
    `IntervalStyle = 'sql_standard'`,
    'array_nulls = off',
    'standard_conforming_strings = off',
    'extra_float_digits = -10',
    'search_path = elsewhere',
    `lock_timeout = '1ms'`,
  ].map((setting) => `ALTER DATABASE ${new URL(url).pathname.slice(1)} SET ${setting}`);
}
