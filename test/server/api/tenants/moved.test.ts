/** After a split, a side acknowledges no change to a tenant that it has given up, although it still has the rows. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { markRemoved } from '../../../../engine/store/removal/removed-tenants.ts';
import { keyOf } from '../../../../server/api/camunda/v8/keys.ts';
import { routeTable } from '../../../../server/api/route-table.ts';
import { guardMoved } from '../../../../server/api/tenants/refuse-moved.ts';
import { ok } from '../../../features/erasure/people.ts';
import { postgresqlOnly } from '../../../support/database.ts';
import { principalWith } from '../../../support/principals.ts';
import { testDeps, testSettings } from '../../fixture.ts';
import { assertRefused, everyRole, order, pathOf, startTenants, TASKS } from './two-tenants.ts';

const settings = { ...testSettings, compat: { camunda7: true, camunda8: true, weave: true } };
const OWNER = { authority: null, actorName: 'sutra split' };
const nameOf = ({ method, path }) => `${method} ${path}`;

/** The only routes besides `GET` that need no check. A new one belongs here only for the same reason. */
const UNCHECKED = {
  'changes nothing': /\/evaluat(e|ion)$/,
  'changes what each side has of its own': /\/admin\/principals|\/tenants\/\{tenant\}\/(remove|admit)$/,
  'adds work, which the database refuses':
    /^POST .*\/(start|message|signal|conditions|signals\/\{name\}|jobs|batch|jobs\/(cancel|move)|runs|steps|correlation|publication|process-instances|broadcast|workers)$/,
  'claims a task, or needs one that is held': /^POST .*\/(external-tasks?|tasks|v2\/jobs)\//,
};

/** These name no tenant in a declared field. A deployment writes its row and a repair is a turn, which the database refuses. */
const UNNAMED = [
  'POST /admin/deployments',
  'POST /engine-rest/deployment/create',
  'POST /v2/deployments',
  'POST /v2/incidents/{incidentKey}/resolution',
];

for (const target of postgresqlOnly()) {
  describe(`a moved tenant on ${target.name}`, { timeout: 120_000 }, () => {
    let database, admin, ofBoth, ofStaying, ofMoved;
    const ids = {};

    before(async () => {
      database = await target.open();
      // The replica hears of nothing by itself.
      database.listen = () => Promise.resolve(() => Promise.resolve());
      admin = await startTenants(database, { SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT1H' });
      for (const tenant of ['acme', 'zeta']) {
        const place = { tenant, module: 'shop' };
        const instance = await order(admin, place);
        const schedule = { tenant, cron: '0 0 29 2 *', channel: 'later', input: 1 };
        await ok(admin, 'PUT', '/sutra/schedules/yearly', schedule);
        await ok(admin, 'PUT', `/admin/data-stores/stock/records/nails?tenant=${tenant}`, { value: 1 });
        ids[tenant] = {
          instance,
          task: (await ok(admin, 'GET', `${TASKS}?instanceId=${instance}`)).tasks[0].id,
          letter: (await admin.post(pathOf(place), '{')).body.attributes.deadLetterId,
          run: (await ok(admin, 'POST', '/sutra/runs', { tenant, name: 'open' })).id,
        };
      }
      ofBoth = await principalWith(admin, [
        ...everyRole({ tenant: 'acme' }),
        ...everyRole({ tenant: 'zeta' }),
      ]);
      ofStaying = await principalWith(admin, everyRole({ tenant: 'acme' }));
      ofMoved = await principalWith(admin, everyRole({ tenant: 'zeta' }));
      await database.transaction(async (transaction) => {
        for (const tenant of ['zeta', 'default'])
          await markRemoved(transaction, { tenant, paths: [], hasMoved: true }, OWNER);
        await transaction.run({ name: '', text: `UPDATE operation SET state = 'paused'` }, []);
      });
    });
    after(async () => {
      await admin.stop();
      await database.close();
    });

    // It comes first, because other routes make the replica read the removed tenants.
    test('a signal or message that reaches nobody is refused, because it may have a receiver on the other side', async () => {
      const statusesOf = async (tenantId) => {
        const answers = [
          await admin.post(`/sutra/signals/news?tenant=${tenantId}`, {}),
          await admin.post('/v2/messages/publication', { name: 'news', tenantId }),
          await admin.post('/v2/messages/correlation', { name: 'news', tenantId }),
          await admin.post('/engine-rest/message', { messageName: 'news', all: true, tenantId }),
          await (tenantId === 'zeta' ? ofMoved : ofStaying).post('/engine-rest/message', {
            messageName: 'news',
          }),
        ];
        return answers.map(({ status }) => status);
      };
      assert.deepEqual(await statusesOf('zeta'), [503, 503, 503, 503, 503]);
      assert.deepEqual(await statusesOf('acme'), [202, 200, 404, 204, 400]);
      const foreign = await ofStaying.post('/engine-rest/message', { messageName: 'news', tenantId: 'zeta' });
      assert.equal(foreign.status, 400);
    });

    test('M1: updates and deletions are refused for the moved tenant, and made for the other', async () => {
      const changesOf = (tenant, { instance, task, letter, run } = ids[tenant]) => [
        ['DELETE', `/admin/data-stores/stock/records/nails?tenant=${tenant}`],
        ['POST', `/sutra/schedules/yearly/pause?tenant=${tenant}`],
        ['DELETE', `/sutra/schedules/yearly?tenant=${tenant}`],
        ['POST', `/admin/services/work/pause?tenant=${tenant}&module=shop`, {}],
        ['DELETE', `/admin/dead-letters/${letter}`],
        ['POST', `/sutra/runs/${run}/finish`, {}],
        ['PATCH', `/v2/jobs/${keyOf(task)}`, { changeset: { retries: 9 } }],
        ['PUT', '/engine-rest/external-task/retries', { retries: 8, externalTaskIds: [ids.acme.task, task] }],
        ['POST', '/sutra/operations', { action: 'cancel', filter: { tenant }, dryRun: true }],
        ['POST', `/admin/instances/${instance}/erase`, {}],
      ];
      for (const change of changesOf('zeta')) {
        const { status, body, headers } = await admin.call(...change);
        assert.deepEqual(
          [status, headers.get('sutra-code') ?? body.code],
          [503, 'SUTRA.TENANT.MOVED'],
          change[1],
        );
      }
      for (const change of changesOf('acme')) await ok(admin, ...change);
    });

    test("a request without a tenant is for the caller's own, and a foreign id stays unknown", async () => {
      const discard = (caller, id) => caller.call('DELETE', `/admin/dead-letters/${id}`);
      assertRefused(await admin.call('DELETE', '/sutra/schedules/yearly'), 503, 'SUTRA.TENANT.MOVED');
      assertRefused(await ofMoved.post(`/sutra/operations/${randomUUID()}/pause`), 503, 'SUTRA.TENANT.MOVED');
      assertRefused(await discard(ofBoth, ids.zeta.letter), 503, 'SUTRA.TENANT.MOVED');
      assert.equal((await discard(ofBoth, randomUUID())).status, 404);
      assert.equal((await ofStaying.post(`/sutra/runs/${ids.zeta.run}/cancel`, {})).status, 404);
    });

    test("a side can still delete a moved tenant's principal", async () => {
      const grants = [{ role: 'operator', tenant: 'zeta' }];
      const { id } = await ok(admin, 'POST', '/admin/principals', { name: 'left-over', grants });
      await ok(admin, 'DELETE', `/admin/principals/${id}`);
    });

    test('every route that changes something finds the moved tenant, or has a reason not to ask', async () => {
      const services = testDeps({ settings, database });
      const { instance: id } = ids.zeta;
      const key = keyOf(id);
      const keys = { jobKey: key, userTaskKey: key, processInstanceKey: key, elementInstanceKey: key };
      const changes = routeTable(services).filter(
        ({ method, grant }) => method !== 'GET' && !/read$|^public$|^authenticated$/.test(grant),
      );
      const [unchecked, unnamed] = [[], []];
      for (const route of changes) {
        if (guardMoved(route, { kind: 'postgresql' }) === route) {
          unchecked.push(nameOf(route));
          continue;
        }
        const given = { id, tenant: 'zeta', resourceKey: key, ...keys };
        const params = Object.fromEntries(
          Object.entries(given).filter(([name]) => route.path.includes(`{${name}}`)),
        );
        // A route with an id in its path must do without a named tenant.
        const named = Object.keys(params).length > 0 ? {} : { tenant: 'zeta' };
        const sentBody = {
          ...named,
          filter: named,
          keyId: named.tenant,
          externalTaskIds: [id],
          processInstanceIds: [id],
        };
        const body = { raw: () => ({ retries: 1 }) };
        const call = { scope: null, params, query: named, sentBody, body };
        const { code } = await route.handle(call).catch((error: unknown) => error);
        if (code !== 'SUTRA.TENANT.MOVED') unnamed.push(nameOf(route));
      }
      assert.deepEqual(unnamed.sort(), UNNAMED);
      assert.deepEqual(
        unchecked.filter((name) => !Object.values(UNCHECKED).some((pattern) => pattern.test(name))),
        [],
      );
      assert.ok(changes.length - unchecked.length > 100);
    });

    // It comes last, because it moves the other tenant too.
    test('M3: a change that stalls is in doubt after a split, and acknowledged despite a mere fence', async () => {
      const run = database.run.bind(database);
      const sql = (text) => run({ name: '', text }, []);
      const path = '/admin/data-stores/stock/records/nails?tenant=acme';
      const deleteAfter = async (event) => {
        await ok(admin, 'PUT', path, { value: 1 });
        database.run = async (statement, ...rest) => {
          const rows = await run(statement, ...rest);
          if (statement.name !== 'read_moved_tenants') return rows;
          database.run = run;
          await Promise.all([event(), sleep(200)]);
          return rows;
        };
        const { status, body } = await admin.call('DELETE', path);
        return [status, body?.attributes];
      };
      const fence = `INSERT INTO split (id, moving, paths, timeline, state) VALUES (gen_random_uuid(), '{acme}', '{}', 1, 'fenced')`;
      assert.deepEqual(await deleteAfter(() => sql(fence)), [200, undefined]);
      await sql('DELETE FROM split');
      const move = () =>
        database.transaction(async (transaction) => {
          await markRemoved(transaction, { tenant: 'acme', paths: [], hasMoved: true }, OWNER);
          await transaction.run(
            { name: '', text: `UPDATE operation SET state = 'paused' WHERE action = 'remove-tenant'` },
            [],
          );
        });
      assert.deepEqual(await deleteAfter(move), [
        503,
        { outcome: 'unknown', causeCode: 'SUTRA.TENANT.MOVED' },
      ]);
    });
  });
}

test('M2: senders and workers pay no statement', () => {
  const services = testDeps({ settings });
  const checked = routeTable(services)
    .filter(({ grant }) => grant === 'messages:send' || grant === 'tasks:work')
    .filter((route) => guardMoved(route, { kind: 'postgresql' }) !== route);
  assert.deepEqual(checked.map(nameOf).sort(), [
    'DELETE /sutra/workers/{id}',
    'PATCH /v2/jobs/{jobKey}',
    'POST /sutra/runs/{id}/finish',
  ]);
});
