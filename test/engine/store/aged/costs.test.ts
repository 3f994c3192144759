/**
 * The second year costs what the first day did: at ten times the size, every statement and every filter of every list reads at
 * most twice as many buffers. `statements.ts` and `lists.ts` say how each is run, and list those that must scan.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { WALKS } from '../../../../engine/store/removal/plan.ts';
import { deleteWindow } from '../../../../engine/store/removal/windows.ts';
import { postgresqlOnly } from '../../../support/database.ts';
import { findStatements } from '../store-statements.ts';
import { listProbes } from './lists.ts';
import { faultOf, Meter, type Probe } from './meter.ts';
import { AGED_TABLES, ANALYSING, draining, filling, IS_QUIET, numbering, SETTLED_ROWS } from './rows.ts';
import { OF_TYPE, READ_NOTHING_AGED, SCANS, USUAL, WITH_ARGUMENTS } from './statements.ts';

/** These are the smallest sizes at which a scan of a narrow index stands out. */
const SIZES = [2_000, 20_000];

const statements = (await findStatements()).map(({ statement }) => statement);
const measured = statements.filter(({ name }) => USUAL.includes(name) || name in WITH_ARGUMENTS);

/** These functions return the transaction that last wrote an instance, and a task's policy, which a confirmation must name. */
const WRITER = `CREATE FUNCTION pg_temp.writer(uuid) RETURNS text LANGUAGE sql AS 'SELECT xmin::text FROM instance WHERE id = $1'`;
const POLICY = `CREATE FUNCTION pg_temp.policy(uuid) RETURNS jsonb LANGUAGE sql AS 'SELECT policy FROM external_task WHERE id = $1'`;

/** One database, which the tests lead through its life. */
class AgingDatabase extends Meter {
  size = 0;
  /** The EXECUTE command of each statement. */
  readonly #calls = new Map<string, string>();

  async begin(size: number): Promise<void> {
    this.size = size;
    for (const table of AGED_TABLES) await this.sql(`ALTER TABLE ${table} SET (autovacuum_enabled = false)`);
    await this.run([numbering(size), WRITER, POLICY, ...SETTLED_ROWS]);
    await this.watch(AGED_TABLES);
    for (const { name, text } of statements) await this.sql(`PREPARE "aged_${name}" AS ${text}`);
    const prepared = await this.sql(
      `SELECT name, parameter_types::text[] AS types FROM pg_prepared_statements`,
    );
    for (const { name } of statements) {
      const row = WITH_ARGUMENTS[name];
      const own = typeof row === 'function' ? row(size) : row;
      const { types } = prepared.find((each) => each.name === `aged_${name}`);
      const values = types.map(
        (type, at) => own?.[at + 1] ?? OF_TYPE[type] ?? assert.fail(`${name}: ${type}`),
      );
      this.#calls.set(name, `EXECUTE "aged_${name}"${values.length === 0 ? '' : ` (${values.join()})`}`);
    }
  }

  async run(commands: readonly string[]): Promise<void> {
    for (const command of commands) await this.sql(command);
  }

  /** PostgreSQL keeps the plan that it makes for this. */
  async planOf(name: string): Promise<string> {
    return (await this.sql(`EXPLAIN ${this.#calls.get(name)}`)).map((row) => row['QUERY PLAN']).join('\n');
  }

  statementProbes(): Probe[] {
    return measured.map(({ name }) => ({
      name,
      read: (database) => database.run({ name: '', text: this.#calls.get(name) }, []),
      scan: SCANS[name],
    }));
  }
}

/** The second window begins at a key. */
function removalProbes(): Probe[] {
  return WALKS.filter(({ table }) => AGED_TABLES.includes(table)).map((walk) => ({
    name: `${walk.table} in the stage ${walk.stage}`,
    read: async (database) => {
      const { after: key } = await deleteWindow(database, walk, 'a', null, 20);
      await deleteWindow(database, walk, 'a', key, 20);
    },
  }));
}

/** Each stage follows the one before it. */
const STAGES: Record<string, (aging: AgingDatabase) => Promise<void>> = {
  'that has grown since its plans were made': async (aging) => {
    for (const { name } of measured) await aging.planOf(name);
    await aging.run(filling('true', 'i DESC'));
  },
  'that was never analysed': (aging) => aging.run(['DISCARD PLANS']),
  'that has grown since it was analysed while empty': async (aging) => {
    await aging.run([`TRUNCATE ${AGED_TABLES.join()}`, ANALYSING]);
    for (const { name } of measured) await aging.planOf(name);
    await aging.run(filling('true', 'i DESC'));
  },
  'that was drained, analysed on a quiet day, and filled again': async (aging) => {
    await aging.run([...draining, ...filling(IS_QUIET, 'i DESC'), ANALYSING]);
    for (const { name } of measured) await aging.planOf(name);
    // Where a table is written round and round, newer rows lie in front of the oldest.
    await aging.run(filling(`NOT (${IS_QUIET})`, `i > ${aging.size * 0.9}, i DESC`));
  },
  'that was analysed when it was full': (aging) => aging.run([ANALYSING]),
};

describe('the rows of the aged database', () => {
  it('name every statement of the store once', () => {
    const rows = [...READ_NOTHING_AGED, ...USUAL, ...Object.keys(WITH_ARGUMENTS)];
    const names = statements.map(({ name }) => name);
    const count = (name: string): number => rows.filter((row) => row === name).length;
    const wrong = {
      withoutOneRow: names.filter((name) => count(name) !== 1),
      gone: [...rows, ...Object.keys(SCANS)].filter((name) => !names.includes(name)),
    };
    assert.deepEqual(
      wrong,
      { withoutOneRow: [], gone: [] },
      `see test/engine/store/aged/statements.ts: ${JSON.stringify(wrong)}`,
    );
  });
});

for (const target of postgresqlOnly()) {
  describe('a database', { timeout: 900_000 }, () => {
    const databases: AgingDatabase[] = [];
    before(async () => {
      for (const size of SIZES) {
        databases.push(new AgingDatabase(await target.open({ poolMax: 1 })));
        await databases.at(-1).begin(size);
      }
    });
    after(() => Promise.all(databases.map(({ database }) => database.close())));

    async function assertFlat(probesOf: (aging: AgingDatabase) => Probe[]): Promise<void> {
      const probes = databases.map(probesOf);
      const faults: string[] = [];
      let busyCount = 0;
      for (const [at, { name, scan }] of probes[0].entries()) {
        const check = async (): Promise<string | null> => {
          const [small, large] = await Promise.all(
            databases.map((aging, size) => aging.measure(probes[size][at].read)),
          );
          if (Object.keys(large).length > 0) busyCount += 1;
          return faultOf(small, large, SIZES[1], scan);
        };
        // A write may happen to split a page of an index, which the same write does not do again.
        const fault = await check().then((first) => first && check(), String);
        if (fault === null) continue;
        const plan = measured.some((each) => each.name === name) ? await databases[1].planOf(name) : '';
        faults.push(`${name}: ${fault} ${[...new Set(plan.match(/\w+ Scan (?:\w+ )*?on \w+/g))].join('; ')}`);
      }
      assert.ok(faults.length === 0, `these fail, or their buffers grow:\n${faults.join('\n')}`);
      assert.ok(busyCount > 0.9 * probes[0].length, `only ${busyCount} of ${probes[0].length} read anything`);
    }

    it('is not read by the statements that say so', async () => {
      const aged = new RegExp(`Scan (?:.* )?on (?:${AGED_TABLES.join('|')})\\b`);
      for (const name of READ_NOTHING_AGED) assert.doesNotMatch(await databases[0].planOf(name), aged, name);
    });

    for (const [stage, reach] of Object.entries(STAGES)) {
      describe(stage, () => {
        before(async () => {
          // The pool closes a connection after an idle minute, and the small database's plans would go with it.
          const keepAlive = setInterval(() => void databases[0].sql('SELECT').catch(() => {}), 20_000);
          await Promise.all(databases.map(reach)).finally(() => clearInterval(keepAlive));
        });

        it('costs each statement about the same at ten times the size', () =>
          assertFlat((aging) => aging.statementProbes()));

        if (stage === 'that was never analysed')
          it('would show a statement that reads a whole table or index', async () => {
            for (const text of [
              `SELECT FROM instance WHERE turn = 9`,
              `SELECT count(*) FROM history WHERE turn = 1`,
            ]) {
              const scan = (aging) => aging.measure((database) => database.run({ name: '', text }, []));
              const [small, large] = await Promise.all(databases.map(scan));
              assert.notEqual(faultOf(small, large, SIZES[1]), null, text);
            }
          });

        // A list is planned for each request, so plans from an earlier time do not concern it.
        if (stage.includes('has grown since')) return;
        it('costs each filter of each list about the same at ten times the size', () =>
          assertFlat(({ size }) => listProbes(size)));
        it("costs each window of a tenant's removal about the same at ten times the size", () =>
          assertFlat(removalProbes));
      });
    }
  });
}
