/** Gives a tenant rows in nearly every table, and compares the whole database before and after a removal. */
import assert from 'node:assert/strict';
import { afterEach } from 'node:test';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { deployCalls, ok, rows, shop, storePerson, tableNames } from '../erasure/people.ts';

/** Replicas on one new database, which goes after the test. */
export function replicas(target) {
  let created;
  const running = [];
  const stop = () => Promise.all(running.splice(0).map((engine) => engine.stop()));
  afterEach(async () => {
    await stop();
    await created?.drop();
    created = undefined;
  });
  const open = async (options = {}, begin = (given) => TestEngine.start(given)) => {
    created ??= await target.createInProcess();
    running.push(await begin({ database: await created.open(), ...options }));
    return running.at(-1);
  };
  return { open, stop, url: () => created.url };
}

export const sql = async (engine, text, values = []) =>
  (await engine.engine.database.knex.raw(text, values)).rows;

export const extras = (tenant, receiver?: string) => ({
  'package.yaml': `labels: { tenant: ${tenant}, module: extras, version: "1" }`,
  'channels.yaml': `channels:
  - { name: orders, transport: http, bind: POST /${tenant}/extras, ack-mode: on-persist, max-concurrent-instances: 100 }
  - { name: keyed, transport: pull, task: { concurrency-key: payload.key, max-concurrent-per-key: 1 } }
  - { name: out, direction: outbound, ${receiver ? `transport: http, bind: "${receiver}/${tenant}"` : 'transport: pull'} }
`,
  'flows/keyed.yaml': `steps: [{ start: orders, variable: order }, { call: keyed, input: { key: =order.key } }]`,
  'flows/later.yaml': `steps: [{ wait: { timer: PT1H } }, { send: out }]`,
  'flows/sending.yaml': `steps: [{ send: out }]`,
});

export async function fill(engine: TestEngine, tenant: string) {
  const post = (path, body) => ok(engine, 'POST', path, body);
  await engine.deploy(shop(tenant, '0'));
  await engine.deploy(shop(tenant));
  await engine.deploy(extras(tenant));
  await deployCalls(engine, tenant);
  const person = await storePerson(engine, `customer-of-${tenant}@example.com`, 'r-1', tenant);
  await post(`/${tenant}/extras`, { key: tenant });
  await engine.fetchTask('keyed', { lockDuration: 'PT10M' });
  for (const input of ['done', 'open'])
    await post('/sutra/jobs', { tenant, channel: `mail-${input}`, input: tenant });
  await engine.complete(await engine.fetchTask('mail-done'), { of: tenant });
  await ok(engine, 'PUT', '/sutra/schedules/yearly', {
    tenant,
    cron: '0 0 29 2 *',
    channel: 'mail',
    input: tenant,
  });
  await ok(engine, 'PUT', `/admin/data-stores/stock/records/nails?tenant=${tenant}`, { value: tenant });
  const { instanceId } = await post(`/sutra/processes/later/start?tenant=${tenant}`, {});
  const filter = { tenant, processId: 'later' };
  await untilDone(engine, (await post('/sutra/operations', { action: 'cancel', filter })).id);
  return { ...person, ids: [...person.ids, instanceId] };
}

export function untilDone(engine: TestEngine, operationId: string) {
  return eventually(async () => {
    const { body } = await engine.get(`/sutra/operations/${operationId}`);
    return body.state === 'done' && body;
  }, 'the operation is done');
}

export async function remove(engine: TestEngine, tenant: string) {
  const { status, body } = await engine.post(`/admin/tenants/${tenant}/remove`, { confirm: tenant });
  assert.equal(status, 202, JSON.stringify(body));
  return body;
}

/** It leaves out the time of a buffered message's next check, which the buffer's loop changes. */
export async function dump(engine: TestEngine, except: readonly string[]) {
  const tables = {};
  for (const name of await tableNames(engine))
    if (!except.includes(name))
      tables[name] = (await rows(engine, name))
        .map((row) => JSON.stringify({ ...row, recheck_at: undefined }))
        .sort();
  return tables;
}
