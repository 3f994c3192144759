import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { pageOf, statementsOf } from '../../engine/store/manual-sql.ts';
import { allDatabases, postgresqlOnly } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { sql } from '../../support/own-servers.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { approve, book, bookings, fail, FEES_QUERY, PAGE, posted, Roles, urlAs, VIEWS } from './bookings.ts';

const PLACE = 'acme/bookings';
const CARD = '4242424242424242';

/** Users build on these. A column may be added at the end, and none may change. */
const COLUMNS = {
  instances:
    'id uuid, tenant text, module text, version text, deployment_id text, process_id text, business_key text, status text, ends _text, failure_code text, failure_element text, rerun_of uuid, created_at timestamptz, paused_at timestamptz, ended_at timestamptz',
  values:
    'instance_id uuid, tenant text, module text, version text, process_id text, business_key text, status text, ends _text, created_at timestamptz, ended_at timestamptz, path text, text_value text, number_value numeric, time_value timestamptz, boolean_value bool',
  user_tasks:
    'id uuid, instance_id uuid, tenant text, module text, process_id text, element_id text, assignee text, candidate_users _text, candidate_groups _text, priority int4, due_at timestamptz, follow_up_at timestamptz, created_at timestamptz, ended_at timestamptz, status text, completed_by text',
  incidents:
    'id uuid, instance_id uuid, tenant text, module text, process_id text, element_id text, kind text, code text, created_at timestamptz, resolved_at timestamptz',
};

const manifest = (searchable: string) =>
  `labels: { tenant: acme, module: bookings, version: 1.0.0 }\nsearchable: ${searchable}`;

/** Returns the rows as lists of texts, which keeps every digit. */
async function select({ engine }: TestEngine, text: string): Promise<string[]> {
  const rows = await engine.database.run({ name: '', text: `SELECT r::text AS row FROM (${text}) AS r` }, []);
  return rows.map(({ row }) => row);
}

async function granted(t: TestContext, engine: TestEngine): Promise<TestEngine> {
  t.after(() => engine.stop());
  await select(engine, `SELECT sutra_grant(current_user, 'read', 'acme')`);
  return engine;
}

for (const target of allDatabases())
  describe(`the views for reports on ${target.name}`, () => {
    const start = async (t: TestContext) => granted(t, await startSecured({ database: await target.open() }));

    it('have the columns that the manual promises', async (t) => {
      const engine = await start(t);
      const page = pageOf(PAGE);
      for (const view of VIEWS) {
        const columns = `SELECT string_agg(column_name || ' ' || udt_name, ', ' ORDER BY ordinal_position)
          FROM information_schema.columns WHERE table_schema = 'report' AND table_name = '${view}'`;
        assert.deepEqual(await select(engine, columns), [`("${COLUMNS[view]}")`]);
        const row = page.split('\n').find((line) => line.startsWith(`| \`${view}\``));
        const named = [...row.matchAll(/`(\w+)`/g)]
          .map(([, name]) => name)
          .filter((name) => name !== 'searchable');
        assert.deepEqual(
          ['tenant', 'module', 'process_id', ...named.slice(1)].toSorted(),
          COLUMNS[view]
            .replaceAll(/ \w+(?=,|$)/g, '')
            .split(', ')
            .toSorted(),
        );
      }
    });

    it('follow a booking through its approval, an incident and its end', async (t) => {
      const engine = await start(t);
      const grants = ['operator', 'worker'].map((role) => ({ role, tenant: 'acme' }));
      const ada = await principalWith(engine, grants, { name: 'ada' });
      await engine.deploy(bookings());
      const id = await book(engine, PLACE, { customer: 'Bo', nights: 3 });
      const state = async () => [
        ...(await select(
          engine,
          'SELECT id, version, process_id, status, ends, ended_at >= created_at FROM report.instances',
        )),
        ...(await select(
          engine,
          'SELECT instance_id, status, candidate_groups, completed_by, ended_at IS NULL FROM report.user_tasks',
        )),
        ...(await select(
          engine,
          'SELECT instance_id, kind, element_id, resolved_at IS NULL FROM report.incidents',
        )),
      ];
      assert.deepEqual(await state(), [`(${id},1.0.0,booking,running,,)`, `(${id},open,{desk},,t)`]);

      const task = await approve(ada, id);
      await fail(ada, task);
      assert.equal((await state())[2], `(${id},task-terminal,confirm,t)`);
      await posted(engine, `/admin/external-tasks/${task.id}/retries`, {});
      await ada.complete(await ada.fetchTask('confirm'), {});
      const { ends } = await engine.instance(id);
      assert.deepEqual(await state(), [
        `(${id},1.0.0,booking,completed,{${ends.join()}},t)`,
        `(${id},completed,{desk},ada,f)`,
        `(${id},task-terminal,confirm,f)`,
      ]);
    });

    it('give each value with its type', async (t) => {
      const engine = await start(t);
      const paths = ['customer', 'arrival', 'isPaid', 'extras'].map((field) => `booking.${field}`);
      await engine.deploy({ ...bookings(), 'package.yaml': manifest(`[fee, ${paths.join()}]`) });
      const arrival = '2027-03-01T12:00:00+02:00';
      await book(engine, PLACE, { customer: "O'Hara", nights: 3, arrival, isPaid: false, extras: [5, 5] });
      const query = `SELECT path, text_value, number_value, time_value AT TIME ZONE 'UTC', boolean_value FROM report.values ORDER BY path`;
      assert.deepEqual(await select(engine, query), [
        `(booking.arrival,${arrival},,"2027-03-01 10:00:00",)`,
        "(booking.customer,O'Hara,,,)",
        '(booking.extras,,5,,)',
        '(booking.extras,,5,,)',
        '(booking.isPaid,,,,f)',
        '(fee,,30.3,,)',
      ]);
    });

    it('count a called process as part of its caller', async (t) => {
      const engine = await start(t);
      await engine.deploy({
        ...bookings(),
        'flows/booking.yaml': 'inputs: { booking: any }\nsteps: [{ set: { fee: 5 } }, { flow: check }]',
        'flows/check.yaml': 'steps: [{ set: { fee: 6 } }, { user-task: Look at it, candidate-groups: desk }]',
      });
      const id = await book(engine, PLACE, { customer: 'Bo' });
      assert.deepEqual(await select(engine, 'SELECT id, process_id FROM report.instances'), [
        `(${id},booking)`,
      ]);
      assert.deepEqual(await select(engine, 'SELECT instance_id, process_id FROM report.user_tasks'), [
        `(${id},check)`,
      ]);
      const fees = `SELECT path, number_value FROM report.values WHERE path = 'fee'`;
      assert.deepEqual(await select(engine, fees), ['(fee,5)']);
    });

    it('have no secret, and withhold a key that came from one', async (t) => {
      const engine = await start(t);
      await engine.deploy({
        ...bookings(),
        'channels.yaml': `channels:
  - { name: confirm, transport: pull }
  - { name: bookings, transport: http, bind: POST /bookings, ack-mode: on-persist }`,
        'flows/booking.yaml': `variables: { card: { sensitive: true } }
steps:
  - { start: bookings, variable: booking, alias: { ref: =booking.card } }
  - set: { fee: 5 }
  - { user-task: Approve, title: '="Card " + booking.card', candidate-groups: desk }
  - { call: confirm }`,
      });
      const { instanceId } = await posted(engine, '/bookings', { customer: 'Bo', card: CARD });
      await fail(engine, await approve(engine, instanceId), `card ${CARD} was declined`);
      for (const view of VIEWS) {
        const rows = await select(engine, `TABLE report.${view}`);
        assert.ok(rows.length > 0 && !rows.join().includes(CARD), view);
      }
      assert.deepEqual(await select(engine, 'SELECT business_key FROM report.instances'), ['([withheld])']);
      assert.deepEqual(
        await select(engine, `SELECT id FROM report.instances WHERE business_key = '${CARD}'`),
        [],
      );
    });

    it('withhold the keys from before the upgrade, in a tenant that had secrets then', async (t) => {
      const engine = await start(t);
      const startWith = (tenant: string, businessKey: string) =>
        posted(engine, `/sutra/processes/booking/start?tenant=${tenant}`, {
          businessKey,
          variables: { booking: { nights: 1 } },
        });
      await select(engine, `SELECT sutra_grant(current_user, 'read', 'globex')`);
      for (const tenant of ['acme', 'globex']) {
        await engine.deploy(bookings(tenant));
        await startWith(tenant, 'old');
      }
      await engine.engine.database.knex.raw(`INSERT INTO old_text VALUES ('acme', now())`);
      await startWith('acme', 'new');
      for (const view of ['instances', 'values'])
        assert.deepEqual(
          await select(engine, `SELECT tenant, business_key FROM report.${view} ORDER BY created_at`),
          ['(acme,[withheld])', '(globex,old)', '(acme,new)'],
        );
    });

    it('have only the plain paths from the moment that encryption is on', async (t) => {
      const store = await target.createInProcess();
      const clear = await TestEngine.start({ database: await store.open() });
      await clear.deploy({
        ...bookings(),
        'package.yaml': manifest('[booking.customer, { path: fee, plain: true }]'),
      });
      await book(clear, PLACE, { customer: 'Bo', nights: 1 });
      await clear.stop();
      const engine = await granted(
        t,
        await TestEngine.start({ database: await store.open(), env: keysEnv('k1') }),
      );
      t.after(() => store.drop());
      await book(engine, PLACE, { customer: 'Cy', nights: 2 });
      assert.deepEqual(await select(engine, 'SELECT path, number_value FROM report.values ORDER BY 2'), [
        '(fee,10.1)',
        '(fee,20.2)',
      ]);
    });
  });

for (const target of postgresqlOnly())
  it("the manual's query sums last month's fees by customer", async (t) => {
    const [store, roles] = [await target.create(), new Roles()];
    const engine = await TestEngine.start({ database: await store.open() });
    t.after(() =>
      engine
        .stop()
        .finally(() => store.drop())
        .finally(() => roles.drop()),
    );
    const analyst = roles.nameOf('analyst');
    const setUp = [...statementsOf(PAGE, 'CREATE ROLE'), ...statementsOf(PAGE, 'SELECT sutra_grant')];
    await sql(store.url, ...setUp.map((text) => text.replace('analyst', analyst)));
    for (const tenant of ['acme', 'globex']) await engine.deploy(bookings(tenant));

    /** The database's clock cannot be set, so this moves the end to its distance from the month's start. */
    async function complete(place: string, customer: string, nights: number, before: string): Promise<void> {
      const id = await book(engine, place, { customer, nights });
      await engine.complete(await approve(engine, id), {});
      await sql(
        store.url,
        `UPDATE instance SET ended_at = date_trunc('month', now()) - interval '${before}' WHERE id = '${id}'`,
      );
    }
    await complete(PLACE, 'Ada', 1, '1 month');
    await complete(PLACE, 'Ada', 2, '1 millisecond');
    await complete(PLACE, 'Bo', 7, '10 days');
    await complete(PLACE, 'Bo', 100, '0 seconds');
    await complete(PLACE, 'Bo', 100, '1 month 1 millisecond');
    await complete('globex/bookings', 'Bo', 100, '10 days');
    await book(engine, PLACE, { customer: 'Cy', nights: 100 });

    assert.deepEqual(await sql(urlAs(store.url, analyst), FEES_QUERY), [
      { customer: 'Ada', fees: '30.3', bookings: '2' },
      { customer: 'Bo', fees: '70.7', bookings: '1' },
    ]);
  });
