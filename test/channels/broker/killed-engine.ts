/** One engine is killed while every transport has messages under way, because each engine process costs seconds. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { anyDatabase } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import type { FarEnd } from './far-ends.ts';
import { envOf, filesOf, numbers, Stage } from './stage.ts';

const ROW_COUNT = 300;

/** A folder whose CSV files are a message for each row. */
export async function deployRows(stage: Stage, module: string, keys = {}) {
  const csv = { 'per-row': true, columns: { id: 'string', amount: 'number' } };
  const channel = { ...stage.end.channel(module, 'inbound'), codec: 'csv', csv, ...keys };
  const steps = [{ start: 'in', alias: { id: '=payload.id' } }, { wait: { timer: 'P1D' } }];
  await stage.engine.deploy(filesOf(module, { in: channel }, steps));
  await stage.until(module, 'up');
  const at = (...names) => join(fileURLToPath(channel.bind), ...names);
  const drop = (name, text) => {
    fs.writeFileSync(at('.new'), text);
    fs.renameSync(at('.new'), at(name));
  };
  return { at, drop };
}

/** @param borrowed ends that later tests use and remove */
export function describeKill(own: readonly FarEnd[], borrowed: readonly FarEnd[]): void {
  const [target] = anyDatabase();
  const ends = [...own, ...borrowed];
  describe(`an engine on ${target.name} that is killed`, () => {
    const stages = ends.map((end) => new Stage(end));
    const folder = stages.find(({ end }) => end.name === 'file');
    const use = (engine) => stages.forEach((stage) => (stage.engine = engine));
    let database, doomed, successor, streams, rows;

    before(async () => {
      await Promise.all(ends.map((end) => end.start()));
      database = await target.create();
      const port = await freePort();
      const env = envOf(port, ends);
      doomed = new EngineProcess(port, { ...env, ...database.env });
      await doomed.start();
      use(new TestEngine({ url: doomed.url }, null));
      rows = await deployRows(folder, 'rows', { prefetch: 2 });
      streams = await Promise.all(
        stages.map(async (stage) => {
          const { name } = stage.end;
          await stage.connect();
          return stage.stream(name, await stage.relay(name, name === 'http' ? {} : { prefetch: 4 }));
        }),
      );
      const flow = () => Math.min(...streams.map(({ more }) => more()));
      await eventually(() => flow() > 5);
      rows.drop('big.csv', ['id,amount\n', ...numbers(ROW_COUNT).map((n) => `K${n},${n}\n`)].join(''));
      await eventually(async () => {
        const { instances } = (await folder.engine.get('/sutra/instances?module=rows&limit=1')).body;
        return flow() && instances.length > 0;
      });
      await doomed.kill();
      rows.wasDone = fs.existsSync(rows.at('done', 'big.csv'));
      use((successor = await TestEngine.start({ database: await database.open(), env })));
      // Deliveries that the dead engine had claimed would be hidden for most of a minute.
      await folder.rows('UPDATE outbox SET visible_at = now()');
      await folder.rows('UPDATE broker_session SET expires_at = now()');
    });

    after(async () => {
      await doomed?.kill();
      await Promise.all(stages.map(({ peer }) => peer?.close()));
      try {
        await successor?.stop();
      } finally {
        await Promise.all(own.map((end) => end.remove()));
        await database?.drop();
      }
    });

    for (const [index, { name }] of ends.entries())
      it(`loses nothing and applies nothing twice over ${name}`, async () => {
        await stages[index].until(name, 'up');
        await streams[index].finish();
      });

    it('goes on in a CSV file, without a lost or doubled row', async () => {
      assert.equal(rows.wasDone, false);
      await eventually(() => fs.existsSync(rows.at('done', 'big.csv')));
      assert.deepEqual(
        [await folder.instanceCount('rows'), await folder.deadLetters('rows')],
        [ROW_COUNT, []],
      );
      assert.deepEqual(fs.readdirSync(rows.at('.taken')), []);
    });
  });
}
