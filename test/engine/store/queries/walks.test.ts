/** Whichever indexes a list walks, and wherever its pages end, it has the rows that a plain filter over all rows finds. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import fc from 'fast-check';
import { listAuditEntries } from '../../../../engine/store/audit/entries.ts';
import { instanceTable } from '../../../../engine/store/camunda/search.ts';
import type { Database } from '../../../../engine/store/driver/database.ts';
import { listInstances } from '../../../../engine/store/queries/instances.ts';
import { encodeCursor } from '../../../../engine/store/queries/list.ts';
import { listRuns } from '../../../../engine/store/queries/runs.ts';
import { listIndexedInstances, listScannedInstances } from '../../../../engine/store/queries/search.ts';
import { listExternalTasks } from '../../../../engine/store/queries/tasks.ts';
import { testDatabases } from '../../../support/database.ts';
import { filling, numbering, SETTLED_ROWS, timeOf } from '../aged/rows.ts';

const SIZE = 400;

/** Some instances were started by replicas whose clocks were wrong, in either direction. */
const MISDATING = `UPDATE instance SET created_at = created_at + (hashtext(id::text) % 200) * interval '1 second' WHERE right(id::text, 1) = '0' AND sort_id IS NULL`;

/** About half of the instances have ids of their own. */
const UNSORTING = `UPDATE instance SET sort_id = NULL WHERE left(md5(id::text), 1) < '8'`;

/** The others started up to 200 s after their causes. */
const DELAYING = `UPDATE instance SET (created_at, sort_id) = (
  SELECT at, (lpad(to_hex((extract(epoch FROM at) * 1000)::bigint), 12, '0') || right(id::text, 22))::uuid
  FROM (SELECT created_at + abs(hashtext(id::text) % 200) * interval '1 second' AS at) AS late
) WHERE sort_id IS NOT NULL`;

const NEWEST_FIRST = 'instance ORDER BY COALESCE(sort_id, id) DESC';

const name = fc.constantFrom('a', 'b', 'rare', 'old');
const instant = fc.integer({ min: 0, max: SIZE }).map(timeOf);
const sometimes = (arbitrary) =>
  fc.oneof({ weight: 2, arbitrary: fc.constant(null) }, { weight: 1, arbitrary });
const scope = sometimes(name.map((tenant) => [{ tenant, module: null, channels: null }]));
const paging = fc.record({
  limit: fc.integer({ min: 3, max: 12 }),
  maxScannedRows: fc.constantFrom(null, 30),
});

const instanceFilter = fc.record({
  scope,
  tenant: sometimes(name),
  processId: sometimes(name),
  deploymentId: sometimes(name),
  status: sometimes(fc.constantFrom('running', 'failed', 'completed', 'terminated')),
  createdAfter: sometimes(instant),
  createdBefore: sometimes(instant),
});

function matches(row, { scope: places, createdAfter, createdBefore, ...equal }): boolean {
  return (
    (places?.[0].tenant ?? row.tenant) === row.tenant &&
    row.createdAt > (createdAfter ?? 0) &&
    row.createdAt < (createdBefore ?? Infinity) &&
    Object.entries(equal).every(([field, value]) => value === null || row[field] === value)
  );
}

const idsOf = (rows): string[] => rows.map(({ id }) => id);

/** Follows the cursors for at most `maxRows` rows. A page may be short before the end only if the request allows that. */
async function readAll(read, page, maxRows = 40) {
  const rows = [];
  for (let cursor = null; ;) {
    const found = await read({ ...page, cursor });
    rows.push(...found.rows);
    cursor = found.nextCursor;
    if (cursor !== null && !page.maxScannedRows) assert.equal(found.rows.length, page.limit);
    if (cursor === null || rows.length >= maxRows) return rows.slice(0, maxRows);
  }
}

for (const target of testDatabases()) {
  describe(`the walks of lists on ${target.name}`, () => {
    let database: Database;
    const sql = (text: string) => database.run({ name: '', text }, []);
    const rowsOf = (from: string) =>
      sql(
        `SELECT id, tenant, process_id AS "processId", deployment_id AS "deploymentId", status, created_at AS "createdAt" FROM ${from}`,
      );
    before(async () => {
      database = await target.open();
      for (const text of [
        numbering(SIZE),
        ...SETTLED_ROWS,
        ...filling('true', 'i DESC'),
        UNSORTING,
        MISDATING,
        DELAYING,
      ])
        await sql(text);
    });
    after(() => database.close());

    async function checkInstances(numRuns: number): Promise<void> {
      const all = await rowsOf(NEWEST_FIRST);
      const property = fc.asyncProperty(instanceFilter, paging, async (filter, page) => {
        const found = await readAll((each) => listInstances(database, filter, each), page);
        assert.deepEqual(idsOf(found), idsOf(all.filter((row) => matches(row, filter)).slice(0, 40)));
      });
      await fc.assert(property, { numRuns });
    }

    it('find the instances of any combination of filters', () => checkInstances(80));

    it('find all instances of an end, and all candidates of a search, once and in order', async () => {
      const page = { limit: 7, maxScannedRows: 30 };
      for (const endId of ['a', 'rare']) {
        const ends = [{ tenant: 'a', module: 'a', processId: 'a', endId }];
        const wanted = await rowsOf(
          NEWEST_FIRST.replace(
            'ORDER',
            `WHERE tenant = 'a' AND '${endId}' = ANY (string_to_array(ends, ' ')) ORDER`,
          ),
        );
        const found = await readAll(
          (each) => listInstances(database, { scope: null, ends }, each),
          page,
          SIZE,
        );
        assert.deepEqual(idsOf(found), idsOf(wanted), endId);
      }
      await sql(`UPDATE instance SET business_key = 'same'`);
      const lookup = { termIds: [], key: 'same' };
      const all = idsOf(await rowsOf(NEWEST_FIRST));
      const scan = (each) => listScannedInstances(database, { scope: null }, null, each);
      const lookUp = (each) => listIndexedInstances(database, { scope: null }, lookup, each);
      const instancesOf = (rows) => rows.map(({ instanceId }) => instanceId);
      for (const read of [scan, lookUp]) {
        const found = await readAll(read, { limit: 90 }, SIZE);
        assert.deepEqual(instancesOf(found), all);
        assert.deepEqual(
          instancesOf((await read({ limit: 3, cursor: found[9].cursor })).rows),
          all.slice(10, 13),
        );
      }
      // A lookup that has begun in the order of ids, as one with many hits does, goes on in that order.
      const byId = all.toSorted().toReversed();
      const cursor = encodeCursor('list_instances', [byId[9]]);
      assert.deepEqual(instancesOf((await lookUp({ limit: 30, cursor })).rows), byId.slice(10, 40));
    });

    it('find an instance by the end of its id, whatever its length or case', async () => {
      const all = await rowsOf(NEWEST_FIRST);
      for (const length of [2, 5, 6, 8, 14, 36]) {
        const suffix = all[SIZE - 9].id.slice(-length);
        const read = (page) => listInstances(database, { scope: null, idSuffix: suffix.toUpperCase() }, page);
        const found = await readAll(read, { limit: 5, maxScannedRows: 30 });
        assert.deepEqual(idsOf(found), idsOf(all.filter(({ id }) => id.endsWith(suffix))));
      }
    });

    it("find Camunda's instances in either order, after an offset, and count them", async () => {
      const all = [...(await rowsOf('instance')), ...(await rowsOf('called_instance'))].sort((a, b) =>
        a.id < b.id ? -1 : 1,
      );
      const order = fc.constantFrom(
        [],
        [{ field: 'instanceId', isDescending: true }],
        [{ field: 'callElementId', isDescending: false }],
      );
      const property = fc.asyncProperty(
        instanceFilter,
        order,
        fc.nat(6),
        async ({ status, ...filter }, orders, offset) => {
          const isLive = status === 'running' || status === 'failed';
          const conditions = [
            ...['tenant', 'processId', 'deploymentId'].map(
              (field) => filter[field] && { field, operator: 'in', value: [filter[field]] },
            ),
            filter.createdAfter && { field: 'startedAt', operator: '>', value: filter.createdAfter },
            filter.createdBefore && { field: 'startedAt', operator: '<', value: filter.createdBefore },
            status && { field: 'endedAt', operator: 'exists', value: !isLive },
          ].filter(Boolean);
          const search = { scope: filter.scope, conditions, orders };
          const wanted = all.filter(
            (row) =>
              matches(row, filter) && (!status || ['running', 'failed'].includes(row.status) === isLive),
          );
          assert.equal(await instanceTable.count(database, search, null), wanted.length);
          if (orders[0]?.field === 'callElementId') {
            assert.deepEqual(
              idsOf(await instanceTable.find(database, search, 0, 1_000)).sort(),
              idsOf(wanted),
            );
            return;
          }
          const sorted = orders.length === 0 ? wanted : wanted.toReversed();
          assert.deepEqual(
            idsOf(await instanceTable.find(database, search, offset, 3)),
            idsOf(sorted.slice(offset, offset + 3)),
          );
        },
      );
      await fc.assert(property, { numRuns: 50 });
    });

    it('end the pages of runs, tasks and audit entries early, and lose no row', async () => {
      const lists = [
        ['run', 'DESC', (page) => listRuns(database, { scope: null, module: 'rare' }, page)],
        [
          'external_task',
          'ASC',
          (page) => listExternalTasks(database, { scope: null, processId: 'rare' }, page),
        ],
        [
          'audit_entry',
          'DESC',
          (page) => listAuditEntries(database, null, { order: null, actor: 'rare' }, page),
        ],
        [
          'audit_entry',
          'ASC',
          (page) => listAuditEntries(database, null, { order: 'oldest', actor: 'rare' }, page),
        ],
      ];
      for (const [table, order, read] of lists) {
        const page = { limit: 3, maxScannedRows: 5 };
        const first = await read({ ...page, cursor: null });
        assert.ok(first.rows.length === 0 && first.nextCursor !== null, table);
        const wanted = await sql(`SELECT id FROM ${table} WHERE tenant = 'rare' ORDER BY id ${order}`);
        assert.deepEqual(idsOf(await readAll(read, page)), idsOf(wanted), table);
      }
    });

    it('find the runs of a tenant and a status', async () => {
      for (const [status, condition] of [
        [null, 'true'],
        ['SUCCEEDED', 'ended_at IS NOT NULL'],
      ]) {
        const found = await readAll(
          (page) => listRuns(database, { scope: null, tenant: 'rare', status }, page),
          { limit: 3 },
        );
        assert.deepEqual(
          idsOf(found),
          idsOf(await sql(`SELECT id FROM run WHERE tenant = 'rare' AND ${condition} ORDER BY id DESC`)),
        );
      }
    });

    it('find the same instances while their indexes are not built', async () => {
      await sql('DROP INDEX instance_live_by_process, instance_ended_by_process, instance_misdated');
      await sql('DROP INDEX instance_sorted_by_process, instance_misdated_unsorted');
      await checkInstances(20);
      await sql('UPDATE instance SET sort_id = NULL');
      await sql('DROP INDEX instance_sorted');
      await checkInstances(20);
    });
  });
}
