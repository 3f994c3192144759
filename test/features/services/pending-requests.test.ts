/** A call over HTTP that waits for a later response, or whose request a migration has made obsolete. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { lintFiles } from '../../../definitions/package/report/lint.ts';
import { historySentence } from '../../../history/history-sentences.ts';
import { DEPLOY_ANYWAY } from '../../support/accept.ts';
import { sutraOrThrow } from '../../support/command.ts';
import { http, status, useBank } from './bank.ts';

const shop = (version, { path = '/v1', zip = 'zip', result = 'body' } = {}) => ({
  'package.yaml': `labels: { tenant: acme, module: shop, version: '${version}' }`,
  'channels.yaml': JSON.stringify({
    channels: [
      http('label', { request: { path }, response: { result, statuses: { 202: 'wait' } } }),
      http('plain'),
      http('once', { effect: 'once' }),
      { name: 'done', transport: 'http', bind: 'POST /done', 'ack-mode': 'on-persist' },
      { name: 'pack', transport: 'pull' },
    ],
  }),
  'flows/order.yaml': `inputs: { zip: string }
steps: [{ call: label, input: { ${zip}: =zip }, response: done, retry: { attempts: 2, delay: PT1H } }]`,
  'flows/packed.yaml': `inputs: { zip: string }\nsteps: [{ call: pack, input: { ${zip}: =zip } }]`,
  'flows/deaf.yaml': 'steps: [{ call: plain }]',
  'flows/twice.yaml':
    'steps: [{ repeat: { until: "=false", at-most: 2 }, steps: [{ call: once, input: { n: 1 } }] }]',
  'flows/note.yaml': 'steps: [{ send: plain }]',
});
const ZIP = { zip: '10115' };

describe('a pending call over HTTP', () => {
  const bank = useBank([shop(1)]);
  const sutra = (...args) => sutraOrThrow([...args, '--url', bank.engine.url]);
  const post = (path, body) => bank.engine.request('POST', path, body);
  let version = 1;
  async function deploy(changes) {
    version += 1;
    const files = Object.entries(shop(version, changes)).map(([path, text]) => ({ path, text }));
    return (await post(DEPLOY_ANYWAY, { files })).deploymentId;
  }

  it('shows that it waits for a later response, and whether a channel can bring one', async () => {
    bank.answer = () => status(202);
    const ids = [await bank.run('order', 'PT1M', ZIP), await bank.run('deaf', 'PT1M')];
    const sentences = [];
    for (const id of ids) {
      const { event, detail } = (await bank.history(id)).findLast((each) => each.event === 'responseAwaited');
      sentences.push(historySentence(event, detail).text);
      assert.deepEqual([(await bank.read(id)).waits[0].acceptedWith, await bank.deliveries(id)], [202, []]);
    }
    assert.deepEqual(sentences, [
      'accepted with status 202; waits for a later response on done',
      'accepted with status 202; waits for a later response on no channel, so none can come',
    ]);
    const { stdout } = await sutra('instance', 'show', ids[1]);
    assert.match(
      stdout,
      /a later response, which no channel can bring; plain answered 202; the outcome of call \d+ is unknown/,
    );
    const headers = { 'content-type': 'application/json', 'idempotency-key': bank.requests[0].key };
    await fetch(`${bank.engine.url}/done`, { method: 'POST', headers, body: '{}' });
    assert.equal((await bank.read(ids[0])).status, 'completed');
    assert.ok(
      !(await bank.history(await bank.run('note', 'PT1M'))).some(({ event }) => event === 'responseAwaited'),
    );
  });

  it('gets advice from lint if it is told to wait, until it names a channel for the response', () => {
    const countOf = (files) =>
      lintFiles(Object.entries(files).map(([path, text]) => ({ path, content: Buffer.from(text) }))).filter(
        ({ code }) => code === 'SUTRA.LINT.RESPONSE_CANNOT_COME',
      ).length;
    assert.deepEqual(
      [countOf({ ...shop(1), 'flows/deaf.yaml': 'steps: [{ call: label }]' }), countOf(shop(1))],
      [1, 0],
    );
  });

  it('is named by a migration only if its request would be another', async () => {
    const cases = [
      [
        'order',
        410,
        { path: '/v2' },
        /pending request of .* on channel label keeps its old form.*delivery retry --new-input/,
      ],
      ['order', 503, { zip: 'code' }, /pending request/],
      ['packed', 503, { zip: 'code' }, /pending task of .* task retry --new-input/],
      ['order', 410, { result: 'status' }, null],
      ['order', 202, { path: '/v2' }, null],
    ];
    for (const [flow, code, changes, expected] of cases) {
      bank.answer = () => status(code);
      await deploy();
      const id = await bank.run(flow, 'PT1M', ZIP);
      const deploymentId = await deploy(changes);
      for (const dryRun of [true, false]) {
        const answer = await post(`/admin/instances/${id}/migrate`, {
          deploymentId,
          dryRun,
        });
        const { warnings = [] } = answer.preview ?? answer;
        if (expected === null) assert.deepEqual(warnings, []);
        else assert.match(JSON.stringify(warnings), expected);
      }
      await post(`/sutra/instances/${id}/cancel`);
    }
  });

  const renew = ({ id }) => post(`/admin/deliveries/${id}/renew`);
  async function pending(code, flow = 'order') {
    bank.answer = () => status(code);
    const id = await bank.run(flow, 'PT1M', ZIP);
    return { id, delivery: (await bank.deliveries(id))[0] };
  }

  it('is computed again with --new-input, under a new key, whether it is out of attempts or failing', async () => {
    await deploy();
    const ids = [(await pending(410)).id, (await pending(503)).id];
    const deploymentId = await deploy({ path: '/v2', zip: 'code' });
    for (const id of ids) await post(`/admin/instances/${id}/migrate`, { deploymentId });
    bank.answer = () => status(200);
    await sutra('delivery', 'retry', '--channel', 'label', '--new-input');
    await sutra('delivery', 'retry', '--failing', '--new-input');
    await bank.engine.advance('PT2H');
    assert.deepEqual(
      bank.requests.slice(2).map(({ path, body }) => [path, body]),
      ids.map(() => ['/label/v2', { code: '10115' }]),
    );
    assert.equal(new Set(bank.requests.map(({ key }) => key)).size, 4);
    for (const id of ids)
      assert.deepEqual([(await bank.read(id)).status, await bank.incidents(id)], ['completed', []]);
  });

  it('never gets a key that an earlier or a later request has, and with effect: once only if nothing has happened', async () => {
    const { id } = await pending(410, 'twice');
    for (const code of [410, 200]) {
      bank.answer = () => status(bank.requests.length === 4 ? 500 : code);
      await renew((await bank.deliveries(id))[0]);
      await bank.engine.advance('PT1M');
    }
    assert.deepEqual([bank.requests.length, new Set(bank.requests.map(({ key }) => key)).size], [4, 4]);
    await assert.rejects(renew((await bank.deliveries(id))[0]), { code: 'SUTRA.CORE.REQUEST_IN_DOUBT' });
  });

  it('is not computed again in doubt, in flight, for a send, or from variables that give no request', async () => {
    await deploy({ path: '/{zip}' });
    const refusals = [
      [await pending(500), 'SUTRA.CORE.REQUEST_IN_DOUBT'],
      [await pending(410, 'note'), 'SUTRA.DELIVERY.NOT_A_CALL'],
      [await pending(410), 'SUTRA.DELIVERY.INPUT_REFUSED'],
    ];
    await post(`/sutra/instances/${refusals[2][0].id}/variables`, { variables: { zip: '' } });
    for (const [{ id, delivery }, code] of refusals) {
      await assert.rejects(renew(delivery), { code });
      assert.equal((await bank.deliveries(id))[0].id, delivery.id);
    }
    const { id, delivery } = await pending(503);
    let inFlight;
    bank.answer = async ({ key }) => {
      if (key === delivery.idempotencyKey)
        inFlight = await (
          await fetch(`${bank.engine.url}/admin/deliveries/${delivery.id}/renew`, { method: 'POST' })
        ).json();
      return status(200);
    };
    await bank.engine.advance('PT2H');
    assert.deepEqual(
      [inFlight.code, (await bank.read(id)).status],
      ['SUTRA.CORE.REQUEST_IN_FLIGHT', 'completed'],
    );
  });
});
