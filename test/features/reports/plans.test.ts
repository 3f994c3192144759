/** A security barrier keeps many conditions from the indexes. Those that the manual names must reach them. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Meter } from '../../engine/store/aged/meter.ts';
import {
  AGED_TABLES,
  filling,
  idOf,
  numbering,
  rareRow,
  SETTLED_ROWS,
  timeOf,
} from '../../engine/store/aged/rows.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { FEES_QUERY } from './bookings.ts';

const SIZE = 20_000;
/** A table has 100 to 1,100 pages at this size, and each filter finds about eight rows. */
const MAX_BUFFERS = 80;

const RARE = rareRow(SIZE);
const at = (row: number): string => `'${timeOf(row).toISOString()}'`;
const within = (column: string, row = RARE): string =>
  `${column} >= ${at(row + 8)} AND ${column} < ${at(row)}`;
const ID = `'${idOf(RARE + 1)}'`;

const FILTERS = {
  instances: [
    within('created_at'),
    within('ended_at'),
    `process_id = 'rare'`,
    `module = 'rare'`,
    `id = ${ID}`,
  ],
  values: [
    within('created_at'),
    within('ended_at'),
    `process_id = 'rare'`,
    `path = 'rare'`,
    `instance_id = '${idOf(300)}'`,
  ],
  user_tasks: [within('created_at'), within('ended_at'), `process_id = 'rare'`, `instance_id = ${ID}`],
  incidents: [within('created_at'), within('resolved_at', 500), `process_id = 'rare'`, `instance_id = ${ID}`],
};

for (const target of postgresqlOnly())
  describe('the views for reports on an aged database', { timeout: 300_000 }, () => {
    let meter: Meter;
    before(async () => {
      meter = new Meter(await target.open({ poolMax: 1 }));
      const rows = filling('true', 'i DESC').filter((text) =>
        /^INSERT INTO (?:instance|searchable_value|(?:ended_)?user_task|incident) /.test(text),
      );
      const grants = `SELECT sutra_grant(current_user, 'read', tenant) FROM unnest('{a,b,rare/rare}'::text[]) AS tenant`;
      for (const text of [numbering(SIZE), ...SETTLED_ROWS, ...rows, 'ANALYZE', grants])
        await meter.sql(text);
      // An analyst's session lacks the engine's preference for indexes.
      await meter.sql('SET enable_seqscan = on');
      await meter.watch(AGED_TABLES);
    });
    after(() => meter.database.close());

    async function assertNarrow(text: string): Promise<void> {
      const run = (database) => database.run({ name: '', text }, []);
      // The first run reads the indexes' own pages.
      assert.ok((await run(meter.database)).length > 0, 'it finds rows');
      const cost = await meter.measure(run);
      const plan = (await meter.sql(`EXPLAIN ${text}`)).map((row) => row['QUERY PLAN']).join('\n');
      assert.ok(Math.max(...Object.values(cost)) <= MAX_BUFFERS, `${JSON.stringify(cost)}\n${plan}`);
    }

    for (const [view, filters] of Object.entries(FILTERS))
      for (const filter of filters)
        it(`${view} has an index for ${filter.replace(/ .*/, '')}`, () =>
          assertNarrow(`SELECT * FROM report.${view} WHERE ${filter}`));

    it("the manual's query reads only its period", () =>
      assertNarrow(
        FEES_QUERY.replace("process_id = 'booking'", "process_id = 'a'")
          .replace("now()) - interval '1 month'", "now()) - interval '8 seconds'")
          .replaceAll("date_trunc('month', now())", `date_trunc('second', ${at(RARE + 100)}::timestamptz)`),
      ));

    it('a subquery looks up the rows of each instance', () =>
      assertNarrow(`SELECT (SELECT max(completed_by) FROM report.user_tasks WHERE instance_id = i.id)
        FROM report.instances AS i WHERE process_id = 'rare'`));
  });
