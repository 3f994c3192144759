/** A process that calls itself has done the work of each of its levels. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { accept } from '../../support/accept.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { ask, shopOn, work } from './shop.ts';

const [BOOK, SIGN] = [work('book', `compensate: [${work('unbook')}]`), ask('sign')];
const AGAIN = '{ flow: order, id: again, input: { depth: =depth - 1 } }';

let engine;
before(async () => (engine = await TestEngine.start({ database: await anyDatabase()[0].open() })));
after(() => engine.stop());

function recursiveShop(tenant) {
  const shop = shopOn(engine, tenant);
  const deploy = (...steps) =>
    shop.deploy(
      [`{ choose: [{ when: "=depth > 0", steps: [${AGAIN}] }, { else: [${steps.join(', ')}] }] }`],
      {
        inputs: 'depth: number',
      },
    );
  return { ...shop, deploy };
}

test('a rerun sees what an inner level has done and undone', async () => {
  const { deploy, start, finish, cancel, rerun } = recursiveShop('rerun');
  await deploy(BOOK, SIGN);
  const [flat, kept, undone] = [
    await start({ depth: 0 }),
    await start({ depth: 1 }),
    await start({ depth: 1 }),
  ];
  for (let count = 0; count < 3; count += 1) await finish();
  await cancel(flat);
  await cancel(kept);
  await cancel(undone, {});
  await finish();
  const preview = (id, from) => rerun(id, { from, dryRun: true });
  assert.equal((await preview(undone, 'again > sign')).code, 'SUTRA.RERUN.WORK_UNDONE');
  const { effects, warnings } = await preview(kept, 'sign');
  assert.equal(effects[0].message, 'sign asks a person again');
  assert.match(warnings.join(), /only at another level/);
  assert.doesNotMatch((await preview(flat, 'sign')).warnings.join(), /only at another level/);
});

test('a migration sees what an inner level has done and passed', async () => {
  const { deploy, start, finish } = recursiveShop('migration');
  await deploy(work('book'), SIGN);
  const id = await start({ depth: 1 });
  await finish();
  const preview = async (...steps) => {
    const request = { deploymentId: await deploy(...steps), accept, dryRun: true };
    return (await engine.post(`/admin/instances/${id}/migrate`, request)).body.preview;
  };
  assert.match(String((await preview(SIGN, work('book'))).warnings), /book has already run/);
  assert.equal((await preview(work('book'), ask('fresh'), SIGN)).notes?.[0].kind, 'stepPassed');
  const { warnings, notes } = await preview(work('book'), SIGN, ask('fresh'));
  assert.deepEqual([warnings, notes], [undefined, undefined]);
});
