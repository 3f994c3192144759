/** A migrated instance is found under the keys of its new version, or its migration warns. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

const unique = (expression) => ({ expression, unique: true });
const BY_NUMBER = { start: { no: unique('=invoice.number') }, wait: { no: '=payment.reference' } };
const RENAMED = { ...BY_NUMBER, start: { no: unique('=invoice.id') } };

function files(module, version, options) {
  const { start = { key: unique('=invoice.id') }, wait = { key: '=payment.reference' } } = options;
  const { edition = 6, first = [], channel = 'payments', task, event } = options;
  const inbound = (name) => ({
    name,
    transport: 'http',
    bind: `POST /${module}/${name}`,
    'ack-mode': 'on-persist',
  });
  const steps = [
    { start: 'invoices', variable: 'invoice', alias: start },
    ...first,
    {
      id: 'either',
      wait: [{ id: 'paid', channel, variable: 'payment', alias: wait, ...event }, { timer: 'P14D' }],
    },
  ];
  return {
    'package.yaml': JSON.stringify({ labels: { tenant: 'test', module, version }, edition }),
    'channels.yaml': JSON.stringify({
      channels: [inbound('invoices'), inbound(channel), { name: 'work', transport: 'pull', task }],
    }),
    [`flows/${module}.yaml`]: JSON.stringify({ steps }),
  };
}

for (const target of anyDatabase())
  describe(`the keys of a migrated instance on ${target.name}`, () => {
    let api;
    let count = 0;
    before(async () => (api = await TestEngine.start({ database: await target.open() })));
    after(() => api.stop());

    async function between(old, next) {
      const module = `shop${(count += 1)}`;
      const oldId = await api.deploy(files(module, '1', old));
      const start = () => api.post(`/${module}/invoices`, { id: 'I-1', number: 77 });
      const id = (await start()).body.instanceId;
      const deploymentId = await api.deploy(files(module, '2', { ...old, ...next }));
      const migrate = async (more) =>
        (await api.post(`/admin/instances/${id}/migrate`, { deploymentId, ...more })).body;
      const pay = async (reference) => (await api.post(`/${module}/payments`, { reference })).body.instanceId;
      const keys = async () =>
        (await api.instance(id)).waits.flatMap(({ aliases = [] }) =>
          aliases.map(({ name, value }) => `${name}=${value}`),
        );
      return { id, oldId, start, migrate, pay, keys };
    }
    const overwrite = { first: [{ set: { invoice: '={ id: "other", number: 78 }' } }] };
    const working = { first: [{ call: 'work', input: { id: '=invoice.id' }, output: 'done' }] };

    for (const edition of [5, 6])
      it(`keep their first value under a new name in edition ${edition}, and back again`, async () => {
        const { id, oldId, start, migrate, pay, keys } = await between({ edition, ...overwrite }, RENAMED);
        assert.equal((await migrate({ strict: true })).warnings, undefined);
        assert.deepEqual(await keys(), ['key=I-1', 'no=I-1']);
        assert.equal((await start()).body.code, 'SUTRA.INBOUND.ALIAS_TAKEN');
        assert.equal((await migrate({ strict: true, deploymentId: oldId })).status, 'running');
        assert.equal(await pay('I-1'), id);
      });

    it('reach a wait that opens later', async () => {
      const { migrate, keys } = await between(working, RENAMED);
      await migrate({ strict: true });
      await api.complete(await api.fetchTask('work'), {});
      assert.deepEqual(await keys(), ['no=I-1']);
    });

    it('are computed again from unchanged variables', async () => {
      const { id, start, migrate, pay } = await between({}, BY_NUMBER);
      assert.match((await migrate()).warnings.join('\n'), /^.* by its old business key$/);
      assert.equal((await start()).body.code, 'SUTRA.INBOUND.ALIAS_TAKEN');
      assert.equal(await pay(77), id);
    });

    it('are computed again for a wait with an expression of its own', async () => {
      const own = (expression) => ({ wait: { own: { expression, message: '=payment.reference' } } });
      const { id, migrate, pay } = await between(own('=invoice.id'), own('=invoice.number'));
      assert.deepEqual((await migrate()).warnings, undefined);
      assert.equal(await pay(77), id);
    });

    it('are computed from a changed variable only if a person accepts it', async () => {
      const doubted = await between({ ...overwrite, edition: 5 }, BY_NUMBER);
      assert.match((await doubted.migrate({ strict: true })).warnings[0], /--use-current invoice$/);
      assert.deepEqual(await doubted.keys(), ['key=I-1']);
      const accepted = await between(overwrite, BY_NUMBER);
      await accepted.migrate({ useCurrent: ['invoice'] });
      assert.deepEqual(await accepted.keys(), ['key=I-1', 'no=78']);
    });

    it('warn of an instance that has started twice', async () => {
      const { start, migrate } = await between({}, RENAMED);
      await start();
      assert.match((await migrate()).warnings[0], /another instance has its value/);
    });

    for (const [words, old, next] of [
      ['has not kept header', {}, { start: { key: unique('=header.id') } }],
      ['its value is null', {}, { start: { key: unique('=invoice.absent') } }],
      ['another value each time', {}, { start: { key: unique('=invoice.id + string(today())') } }],
      ['later waits only the old one', {}, { start: { key: unique('=invoice.number') } }],
      [
        'later waits only the new one',
        {},
        { start: { key: unique('=invoice.number') }, wait: { key: '=payment.no' } },
      ],
      ['was not unique', { start: { key: '=invoice.id' } }, { start: undefined }],
      [
        'a second instance with its value',
        {
          start: { other: '=invoice.id' },
          wait: { key: { expression: '=invoice.id', message: '=payment.reference' } },
        },
        { start: undefined },
      ],
      ['in another way', {}, { wait: { key: '=payment.invoice' } }],
      ['no longer waits on channel payments', {}, { channel: 'transfers' }],
      ['another type of message', {}, { event: { type: 'paid' } }],
      [
        'without the new concurrency-key',
        working,
        { task: { 'concurrency-key': '=payload.id', 'max-concurrent-per-key': 1 } },
      ],
    ])
      it(`refuse a strict migration with ${JSON.stringify(words)}`, async () => {
        const { migrate } = await between(old, next);
        const reasons = JSON.stringify((await migrate({ strict: true })).attributes.reasons);
        assert.ok(reasons.includes(words) && !reasons.includes('I-1'), reasons);
      });
  });
