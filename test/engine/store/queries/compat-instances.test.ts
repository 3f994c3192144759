/** The Camunda APIs' lists of live instances find what they say. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { listInvolvedInstances } from '../../../../engine/store/camunda/instances.ts';
import { instanceTable } from '../../../../engine/store/camunda/search.ts';
import type { Database } from '../../../../engine/store/driver/database.ts';
import { testDatabases } from '../../../support/database.ts';

const seedsOf = (rows: number): readonly string[] => [
  `INSERT INTO deployment (id, tenant, module, version, state)
   SELECT 'dep-' || i, 'acme', 'm' || i, '1', 'active' FROM generate_series(1, 100) AS i`,
  `INSERT INTO instance (id, deployment_id, tenant, module, process_id, status, snapshot, turn, ended_at)
   SELECT ('00000000-0000-7000-8000-' || lpad(i::text, 12, '0'))::uuid, 'dep-' || 1 + i % 100, 'acme',
     'm' || 1 + i % 100, 'p', CASE WHEN i % 2 = 0 THEN 'running' ELSE 'completed' END, '{}', 1,
     CASE WHEN i % 2 = 0 THEN NULL ELSE now() END
   FROM generate_series(1, ${rows}) AS i`,
  `INSERT INTO alias (tenant, module, name, value, instance_id, is_unique)
   SELECT tenant, module, 'businessKey', 'k' || substr(id::text, 25)::bigint, id, false
   FROM instance WHERE ended_at IS NULL`,
  `INSERT INTO instance_call (deployment_id, instance_id)
   SELECT 'dep-' || 1 + (i + 7) % 100, ('00000000-0000-7000-8000-' || lpad((2 * i)::text, 12, '0'))::uuid
   FROM generate_series(1, ${rows / 4}) AS i`,
  'ANALYZE deployment, instance, alias, instance_call',
];

const id = (number: number): string => `00000000-0000-7000-8000-${String(number).padStart(12, '0')}`;

const live = (filter, orders = []) => ({
  scope: null,
  orders,
  conditions: [
    { field: 'endedAt', operator: 'exists', value: false },
    ...Object.entries(filter).map(([field, value]) => ({ field, operator: 'in', value })),
  ],
});

for (const target of testDatabases()) {
  describe(`live instances for facades on ${target.name}`, () => {
    let database: Database;
    before(async () => {
      database = await target.open({ poolMax: 1 });
      for (const text of seedsOf(2_000)) await database.run({ name: '', text }, []);
    });
    after(() => database.close());

    test('what has ended is in no list, and is counted in none', async () => {
      const search = live({ instanceId: [1, 2, 3, 4].map(id) }, [
        { field: 'instanceId', isDescending: true },
      ]);
      const list = await instanceTable.find(database, search, 0, 10);
      assert.deepEqual(
        list.map((instance) => instance.id),
        [id(4), id(2)],
      );
      const count = (filter) => instanceTable.count(database, live(filter), null);
      assert.equal(await count({ currentBusinessKey: ['k2'] }), 1);
      assert.equal(await count({ currentBusinessKey: ['k1'] }), 0);
      assert.equal(await count({ instanceId: [] }), 0);
    });

    test('instances that are involved are those of the deployment and those that have called it', async () => {
      const own = await instanceTable.find(database, live({ deploymentId: ['dep-1'] }), 0, 100_000);
      const { length } = await listInvolvedInstances(database, ['dep-1'], 100_000);
      assert.ok(length > own.length, 'callers, too');
      assert.equal((await listInvolvedInstances(database, ['dep-1'], 7)).length, 7);
    });
  });
}
