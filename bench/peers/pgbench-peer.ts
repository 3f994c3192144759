/** The raw cycle in pgbench: insert, claim with SKIP LOCKED, delete. Each statement commits one row, or a hundred. */
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { temporaryFolder } from '../harness/cleanup.ts';
import type { Database } from '../harness/database.ts';
import { CREATE_TABLE } from './adapters/raw.ts';
import type { Peer } from './peer.ts';
import { numberOf, settingsOf, type Settings } from './settings.ts';
import { orderText } from './unit.ts';
import { measureUsage } from './usage.ts';

/** In pgbench a colon before a word is a variable. */
const payload = orderText.replaceAll(':', ': ');

const insert = (rows: number): string =>
  `INSERT INTO unit (payload) SELECT '${payload}'::jsonb FROM generate_series(1, ${String(rows)})`;

/** The statement returns exactly one row, as `\gset` requires, even if other clients hold all the units. */
const claim = (rows: number): string => `
  WITH claimed AS (
    UPDATE unit
    SET claimed_at = now()
    WHERE id = ANY (ARRAY (
      SELECT id FROM unit WHERE claimed_at IS NULL ORDER BY id LIMIT ${String(rows)} FOR UPDATE SKIP LOCKED
    ))
    RETURNING id, payload
  )
  SELECT coalesce(array_agg(id), '{}'::bigint[]) AS ids, count(payload) AS payloads FROM claimed`;

const SETTLE = 'DELETE FROM unit WHERE id = ANY (:ids::bigint[])';

export async function createPgbenchPeer(
  name: string,
  database: Database,
  overrides: Settings,
): Promise<Peer> {
  await database.query(CREATE_TABLE);
  const rows = numberOf(settingsOf(name, 1, overrides), 'rows');
  const file = join(await temporaryFolder(), 'cycle.sql');
  await writeFile(file, `${insert(rows)};\n${claim(rows)} \\gset\n${SETTLE};\n`);
  const measureRate = async (workers: number, seconds: number): Promise<number> => {
    const clients = numberOf(settingsOf(name, workers, overrides), 'clients');
    const { stdout } = await promisify(execFile)('pgbench', [
      '--no-vacuum',
      '--protocol=prepared',
      '--jobs=2',
      `--client=${clients}`,
      `--time=${Math.ceil(seconds)}`,
      `--file=${file}`,
      database.url,
    ]);
    const tps = /tps = ([\d.]+) \(without initial/.exec(stdout)?.[1];
    if (tps === undefined) throw new Error(`pgbench printed no rate: ${stdout}`);
    return Number(tps) * rows;
  };
  return {
    name,
    start: () => database.settle(),
    oneAtATime: (seconds) => measureRate(1, seconds),
    async throughput({ workers, seconds, warmUpSeconds }) {
      await measureRate(workers, warmUpSeconds);
      return measureUsage({ drivers: [], serverPid: null, database }, async () => ({
        units: seconds * (await measureRate(workers, seconds)),
        elapsedMs: seconds * 1000,
        clientCpuMs: NaN,
      }));
    },
  };
}
