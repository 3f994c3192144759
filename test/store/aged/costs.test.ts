/**
 * The second year costs what the first day did: at ten times the size, every statement and every filter of every list reads at
 * most twice as many buffers. `statements.ts` and `lists.ts` say how each is run, and list those that must scan.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { findStatements } from '../store-statements.ts';
import { listProbes } from './lists.ts';
import { faultOf, Meter, type Cost } from './meter.ts';
import { AGED_TABLES, ANALYSING, draining, filling, IS_QUIET, numbering, SETTLED_ROWS } from './rows.ts';
import { OF_TYPE, READ_NOTHING_AGED, SCANS, USUAL, WITH_ARGUMENTS } from './statements.ts';

/** These are the smallest sizes at which a scan of a narrow index stands out. */
const SIZES = [2_000, 20_000];

const statements = (await findStatements()).map(({ statement }) => statement);
const measured = statements.filter(({ name }) => USUAL.includes(name) || name in WITH_ARGUMENTS);

/** The function returns the transaction that last wrote an instance, which a confirmation must name. */
const WRITER = `CREATE FUNCTION pg_temp.writer(uuid) RETURNS text LANGUAGE sql AS 'SELECT xmin::text FROM instance WHERE id = $1'`;

/** One database, which the tests lead through its life. */
class AgingDatabase extends Meter {
  size = 0;
  /** The EXECUTE command of each statement. */
  readonly #calls = new Map<string, string>();

  async begin(size: number): Promise<void> {
    this.size = size;
    for (const table of AGED_TABLES) await this.sql(`ALTER TABLE ${table} SET (autovacuum_enabled = false)`);
    await this.run([numbering(size), WRITER, ...SETTLED_ROWS]);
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

  /** Returns the cost of each statement, or the error with which it failed. */
  async statementCosts(): Promise<Map<string, Cost | Error>> {
    const costs = new Map();
    for (const { name } of measured) {
      const execute = (database) => database.run({ name: '', text: this.#calls.get(name) }, []);
      costs.set(name, await this.measure(execute).catch((error: unknown) => error));
    }
    return costs;
  }

  async listCosts(): Promise<Map<string, Cost | Error>> {
    const costs = new Map();
    for (const { name, read } of listProbes(this.size))
      costs.set(name, await this.measure(read).catch((error: unknown) => error));
    return costs;
  }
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
      `see test/store/aged/statements.ts: ${JSON.stringify(wrong)}`,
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

    async function assertFlat(
      read: (aging: AgingDatabase) => Promise<Map<string, Cost | Error>>,
      scans,
    ): Promise<void> {
      const [small, large] = await Promise.all(databases.map(read));
      const faults: string[] = [];
      for (const [name, cost] of large) {
        const error = [small.get(name), cost].find((each) => each instanceof Error);
        const fault = error?.message ?? faultOf(small.get(name), cost, SIZES[1], scans[name]);
        if (fault === null) continue;
        const isStatement = measured.some((each) => each.name === name);
        const scansOfPlan = isStatement
          ? (await databases[1].planOf(name)).match(/(?:Seq|Index|Index Only) Scan (?:\w+ )*?on \w+/g)
          : null;
        faults.push(`${name}: ${fault} ${[...new Set(scansOfPlan)].join('; ')}`);
      }
      assert.ok(faults.length === 0, `these fail, or their buffers grow:\n${faults.join('\n')}`);
      const busy = [...large.values()].filter((cost) => Object.keys(cost).length > 0);
      assert.ok(busy.length > 0.9 * large.size, `only ${busy.length} of ${large.size} read anything`);
    }

    it('is not read by the statements that say so', async () => {
      const aged = new RegExp(`Scan (?:.* )?on (?:${AGED_TABLES.join('|')})\\b`);
      for (const name of READ_NOTHING_AGED) assert.doesNotMatch(await databases[0].planOf(name), aged, name);
    });

    for (const [stage, reach] of Object.entries(STAGES)) {
      describe(stage, () => {
        before(() => Promise.all(databases.map(reach)));

        it('costs each statement about the same at ten times the size', () =>
          assertFlat((aging) => aging.statementCosts(), SCANS));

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
        it('costs each filter of each list about the same at ten times the size', () => {
          const scans = Object.fromEntries(listProbes(SIZES[0]).map(({ name, scan }) => [name, scan]));
          return assertFlat((aging) => aging.listCosts(), scans);
        });
      });
    }
  });
}
