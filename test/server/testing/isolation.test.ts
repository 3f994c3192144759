/** Test engines take over each other's database threads, and must not notice it. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { openScratchDatabase } from '../../../engine/store/embedded/scratch-database.ts';
import { createTestEngine } from '../../../server/testing/index.ts';

const enqueue = ({ client }) => client.enqueue('mail', {}, { idempotencyKey: 'same' });

it('an engine has neither the data nor the time of an earlier one, nor of one beside it', async (t) => {
  const earlier = await createTestEngine({});
  t.after(() => earlier.stop());
  await enqueue(earlier);
  await earlier.advance('P1Y');
  await earlier.stop();

  for (const at of ['2001-01-01T00:00:00.000Z', '2002-01-01T00:00:00.000Z']) {
    const engine = await createTestEngine({ at });
    t.after(() => engine.stop());
    await enqueue(engine);
    const { runs } = await engine.request('GET', '/sutra/runs');
    assert.deepEqual(
      runs.map(({ createdAt }) => createdAt),
      [at],
    );
  }
});

it('a closed database cannot reach the thread that it has given back', async () => {
  const database = await openScratchDatabase();
  await database.close();
  await assert.rejects(database.setClock(0), /closed/);
  await assert.rejects(database.run({ name: '', text: 'SELECT 1' }, []));
});
