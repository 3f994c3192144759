/** A migrated instance is found under the keys of its new version, or its migration warns. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { accept } from '../../support/accept.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

const unique = (expression) => ({ expression, unique: true });
const BY_NUMBER = { start: { no: unique('=invoice.number') }, wait: { no: '=payment.no' } };
const RENAMED = { start: { no: unique('=invoice.id') }, wait: { no: '=payment.reference' } };
const own = (expression) => ({ wait: { own: { expression, message: '=payment.reference' } } });

function files(module, version, options) {
  const { start = { key: unique('=invoice.id') }, wait = { key: '=payment.reference' } } = options;
  const { first = [], channel = 'payments', task, event, variables } = options;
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
    'package.yaml': JSON.stringify({ labels: { tenant: 'test', module, version } }),
    'channels.yaml': JSON.stringify({
      channels: [inbound('invoices'), inbound(channel), { name: 'work', transport: 'pull', task }],
    }),
    [`flows/${module}.yaml`]: JSON.stringify({ variables, steps }),
  };
}

for (const target of anyDatabase())
  describe(`the keys of a migrated instance on ${target.name}`, () => {
    let api;
    let count = 0;
    before(async () => (api = await TestEngine.start({ database: await target.open() })));
    after(() => api.stop());

    async function between(old, next, first, second) {
      const module = `shop${(count += 1)}`;
      const oldId = await api.deploy(files(module, '1', old));
      const start = (invoice = { id: 'I-1', number: 77 }) => api.post(`/${module}/invoices`, invoice);
      const id = (await start(first)).body.instanceId;
      const otherId = second && (await start(second)).body.instanceId;
      const deploymentId = await api.deploy(files(module, '2', { ...old, ...next }));
      const migrate = async (more, which = id) =>
        (await api.post(`/admin/instances/${which}/migrate`, { deploymentId, accept, ...more })).body;
      const pay = async (reference) =>
        (await api.post(`/${module}/payments`, { reference, no: reference })).body.instanceId;
      const keys = async () =>
        (await api.instance(id)).waits.flatMap(({ aliases = [] }) =>
          aliases.map(({ name, value }) => `${name}=${value}`),
        );
      return { id, otherId, module, oldId, start, migrate, pay, keys };
    }
    const overwrite = { first: [{ set: { invoice: '={ id: "other", number: 78 }' } }] };
    const working = { first: [{ call: 'work', input: { id: '=invoice.id' }, output: 'done' }] };

    it('keep their first value under a new name, and back again', async () => {
      const { id, oldId, start, migrate, pay, keys } = await between(overwrite, RENAMED);
      assert.equal((await migrate({ accept: [] })).warnings, undefined);
      assert.deepEqual(await keys(), ['key=I-1', 'no=I-1']);
      assert.equal((await start()).body.code, 'SUTRA.INBOUND.ALIAS_TAKEN');
      assert.equal((await migrate({ accept: [], deploymentId: oldId })).status, 'running');
      assert.equal(await pay('I-1'), id);
    });

    it('reach a wait that opens later', async () => {
      const { migrate, keys } = await between(working, RENAMED);
      await migrate({ accept: [] });
      await api.complete(await api.fetchTask('work'), {});
      assert.deepEqual(await keys(), ['no=I-1']);
    });

    it('are computed again from unchanged variables', async () => {
      const { id, start, migrate, pay } = await between({}, BY_NUMBER);
      assert.match(
        (await migrate()).warnings.join('\n'),
        /^.* by its old business key\n.* in another way, .*$/,
      );
      assert.equal((await start()).body.code, 'SUTRA.INBOUND.ALIAS_TAKEN');
      assert.equal(await pay(77), id);
    });

    it('are computed again for a wait with an expression of its own', async () => {
      const { id, migrate, pay } = await between(own('=invoice.id'), own('=invoice.number'));
      assert.deepEqual((await migrate({ useCurrent: ['own'] })).warnings, undefined);
      assert.equal(await pay(77), id);
    });

    it('are computed from a changed variable only if a person accepts it', async () => {
      const doubted = await between(overwrite, BY_NUMBER);
      assert.match((await doubted.migrate()).warnings[0], /--use-current invoice$/);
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

    for (const [change, old, next] of [
      ['a changed key', {}, { start: { key: unique('=invoice.number') } }],
      ['a renamed and changed key', {}, { ...RENAMED, start: BY_NUMBER.start }],
      ['the changed key of a wait', own('=invoice.id'), own('=invoice.number')],
    ] as const)
      it(`take no message from another instance after ${change}`, async () => {
        const { otherId, migrate, pay } = await between(
          old,
          next,
          { id: 1, number: 2 },
          { id: 2, number: 3 },
        );
        const { warnings } = await migrate();
        assert.equal(await pay(2), otherId);
        assert.match(warnings[0], /senders may still quote the old one/);
      });

    it('warn one of two instances that get the same unique value at once', async () => {
      const { otherId, migrate } = await between({}, BY_NUMBER, { id: 1, number: 7 }, { id: 2, number: 7 });
      const answers = await Promise.all([migrate(), migrate({}, otherId)]);
      assert.equal(answers.filter(({ warnings }) => /another instance has/.test(warnings.join())).length, 1);
    });

    it('keep a value that was computed again when they are renamed later', async () => {
      const changed = { start: { key: unique('=invoice.number') }, wait: { key: '=payment.no' } };
      const { module, start, migrate } = await between({}, changed);
      await migrate();
      await migrate({ deploymentId: await api.deploy(files(module, '3', BY_NUMBER)) });
      assert.equal((await start()).body.code, 'SUTRA.INBOUND.ALIAS_TAKEN');
    });

    const hidden = { invoice: { sensitive: true } };
    for (const [version, old, next] of [
      ['old', hidden, undefined],
      ['new', undefined, hidden],
    ] as const)
      for (const expression of ['=invoice.id', '=invoice.number', '=substring(invoice.number, 3)'])
        it(`do not show ${expression} if the ${version} version hides it`, async () => {
          const changed = { ...BY_NUMBER, start: { no: unique(expression) }, variables: next };
          const invoice = { id: 'ID-4111222233', number: 'NO-4111222244' };
          const { id, migrate } = await between({ variables: old }, changed, invoice);
          const shown = [await migrate({ dryRun: true }), await migrate()];
          for (const path of [`/${id}`, `/${id}/history`, ''])
            shown.push((await api.get(`/sutra/instances${path}`)).body);
          assert.equal(shown[1].status, 'running');
          assert.deepEqual(JSON.stringify(shown).match(/.{30}41112222/g), null);
        });

    for (const [words, old, next] of [
      ['has not kept header', {}, { start: { key: unique('=header.id') } }],
      ['its value is null', {}, { start: { key: unique('=invoice.absent') } }],
      ['another value each time', {}, { start: { key: unique('=invoice.id + string(today())') } }],
      ['senders may still quote the old one', {}, { start: { key: unique('=invoice.number') } }],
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
      it(`refuse a plain migration with ${JSON.stringify(words)}`, async () => {
        const { migrate } = await between(old, next);
        const reasons = JSON.stringify((await migrate({ accept: [] })).attributes.reasons);
        assert.ok(reasons.includes(words) && !reasons.includes('I-1'), reasons);
      });
  });
