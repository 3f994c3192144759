/** CloudEvents against their specification. The package `cloudevents` is the independent sender and reader. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { CloudEvent, HTTP } from 'cloudevents';
import { compilePackage } from '../../../definitions/package/package.ts';
import { flowPackage } from '../../features/perimeter/packages.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { startService } from './service.ts';

const EVENT = { specversion: '1.0', id: '1', source: '/shop', type: 'paid' };

describe('CloudEvents', () => {
  let engine, service;
  let version = 0;
  before(async () => {
    service = await startService();
    engine = await TestEngine.start({ database: await anyDatabase()[0].open() });
  });
  after(async () => {
    await engine.stop();
    service.server.close().closeAllConnections();
  });

  function packageOf(channel, flow) {
    return flowPackage([channel], { flow }, 'shop', String((version += 1)));
  }
  const receive = (keys = '') =>
    engine.deploy(
      packageOf(
        `name: in, transport: http, bind: POST /in, ack-mode: on-persist, ${keys}`,
        'steps: [{ start: in }]',
      ),
    );
  const sender = (attributes) =>
    packageOf(
      `name: out, transport: http, bind: '${service.url}', cloudevents: { type: paid, ${attributes} }`,
      'steps: [{ send: out, body: "={n: 7}" }]',
    );
  async function start(attributes) {
    await engine.deploy(sender(attributes));
    service.seen = [];
    return (await engine.post('/sutra/processes/flow/start', {})).body;
  }
  const send = (attributes) => start(attributes).then(() => eventually(() => service.seen[0]));
  const structured = (more) =>
    engine.post('/in', { ...EVENT, ...more }, { 'content-type': 'application/cloudevents+json' });
  const binary = (more) =>
    engine.post(
      '/in',
      {},
      Object.fromEntries(Object.entries({ ...EVENT, ...more }).map(([name, text]) => [`ce-${name}`, text])),
    );

  it('an invalid event is refused with its attribute', async () => {
    const faults = [
      [{ id: '' }, /id must be text/],
      [{ specversion: '2.0' }, /specversion must be 1\.0/],
      [{ source: 'a|b' }, /source must be a URI reference/],
      [{ time: '2026-02-30T10:00:00Z' }, /time must be .* RFC 3339/],
    ].flatMap(([more, reason]) => [binary, structured].map((post) => [post, more, reason]));
    faults.push([structured, { data: 1, data_base64: 'AA==' }, /both data and data_base64/]);
    await receive();
    for (const [post, more, reason] of faults) {
      const { status, body } = await post(more);
      assert.deepEqual([status, body.code], [400, 'SUTRA.CODEC.PAYLOAD_INVALID']);
      assert.match(body.detail, reason);
    }
  });

  it("the library's events are accepted in both modes", async () => {
    await receive();
    for (const source of ['https://a.example:8/b%20c?d#e', 'urn:uuid:1', '../a', 'http://[::1]/'])
      for (const data of [{ n: 1 }, Uint8Array.of(49)])
        for (const write of [HTTP.binary, HTTP.structured]) {
          const { headers, body } = write(new CloudEvent({ source, type: 'paid', data, rank: 1 }));
          const answer = await engine.post('/in', Buffer.from(body).toString(), headers);
          assert.equal(answer.status, 202, JSON.stringify(answer.body));
        }
  });

  const ATTRIBUTES = `time: '=date and time("2026-07-01T10:00:00.5@Europe/Paris")', subject: =n,
    count: =n, late: =n > 1, rank: 3, code: '3', share: =n / 2, big: =n * 1000000000`;

  it('the library reads what leaves, with the types of its extensions', async () => {
    for (const mode of ['binary', 'structured']) {
      const { headers, body } = await send(`mode: ${mode}, ${ATTRIBUTES}`);
      assert.equal(HTTP.toEvent({ headers, body }).validate(), true);
      const sent = mode === 'binary' ? { time: headers['ce-time'] } : JSON.parse(body);
      assert.equal(sent.time, '2026-07-01T10:00:00.5+02:00');
      if (mode === 'binary') continue;
      const { subject, count, late, rank, code, share, big } = sent;
      assert.deepEqual(
        [subject, count, late, rank, code, share, big],
        ['7', 7, true, 3, '3', '3.5', '7000000000'],
      );
    }
  });

  it('an invalid attribute fails the step, or the deployment if it is constant', async () => {
    for (const [attribute, reason] of [
      ['time: =today()', /time must be a date and time with an offset/],
      [`source: '="my shop"'`, /source must be a URI reference/],
    ])
      assert.match(JSON.stringify(await engine.instance((await start(attribute)).instanceId)), reason);
    const { findings } = compilePackage(
      Object.entries(sender('source: my shop')).map(([path, text]) => ({
        path,
        content: Buffer.from(text),
      })),
    );
    assert.deepEqual(
      findings.map(({ code }) => code),
      ['SUTRA.CHANNELS.VALUE_INVALID'],
    );
  });

  it("a channel that reads events consents in a webhook's handshake", async () => {
    const ask = async (path, headers = { 'webhook-request-origin': 'events.example' }) => {
      const response = await fetch(engine.url + path, { method: 'OPTIONS', headers });
      await response.text();
      const names = ['allow', 'webhook-allowed-origin', 'webhook-allowed-rate'];
      return [response.status, ...names.map((name) => response.headers.get(name))];
    };
    await receive();
    assert.deepEqual(await ask('/in'), [200, 'POST', 'events.example', '*']);
    assert.deepEqual(await ask('/in', {}), [405, 'POST', null, null]);
    assert.deepEqual(await ask('/nowhere'), [404, null, null, null]);
    await receive('cloudevents-mode: none');
    assert.deepEqual(await ask('/in'), [405, 'POST', null, null]);
  });
});
