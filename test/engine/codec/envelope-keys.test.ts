/** What a CloudEvent or the root of XML says beside the payload is content under a sender's idempotency key. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

const REUSED = 'SUTRA.INBOUND.KEY_REUSED';
const EVENT = { specversion: '1.0', id: '1', type: 'paid', source: '/shop', subject: 'a' };

const root = (name) => `<element name="${name}"><complexType><attribute name="id"/></complexType></element>`;
const filesOf = (more = '') => ({
  'package.yaml': "labels: { tenant: acme, module: shop, version: '1' }",
  'channels.yaml': `channels:
  - { name: events, transport: http, bind: POST /events, ack-mode: on-persist, ${more} }
  - { name: papers, transport: http, bind: POST /papers, ack-mode: on-persist, codec: 'urn:papers' }`,
  'schemas/papers/papers.xsd': `<schema xmlns="http://www.w3.org/2001/XMLSchema">${root('Pay')}${root('Refund')}</schema>`,
  'flows/events.yaml': 'steps: [{ start: events }, { end: done }]',
  'flows/papers.yaml': 'steps: [{ start: papers }, { end: done }]',
});

const MODES = {
  structured: (event) => [{ ...event, data: 1 }, { 'content-type': 'application/cloudevents+json' }],
  binary: (event) => [
    1,
    Object.fromEntries(Object.entries(event).map(([name, value]) => [`ce-${name}`, value])),
  ],
};

for (const target of anyDatabase()) {
  describe(`the envelope of a message with a key on ${target.name}`, () => {
    let engine;
    const send = async (path, key, [body, headers]) => {
      const { body: answer } = await engine.post(path, body, { 'idempotency-key': key, ...headers });
      return answer.code ?? (answer.duplicate ? 'repeat' : 'new');
    };
    before(async () => {
      engine = await TestEngine.start({ database: await target.open() });
      await engine.deploy(filesOf());
    });
    after(() => engine.stop());

    for (const [mode, requestOf] of Object.entries(MODES))
      it(`compares the type, source and subject of a ${mode} event, but not its id`, async () => {
        const found: string[] = [];
        for (const change of [{}, { id: '2' }, { type: 'refunded' }, { source: '/till' }, { subject: 'b' }])
          found.push(await send('/events', mode, requestOf({ ...EVENT, ...change })));
        assert.deepEqual(found, ['new', 'repeat', REUSED, REUSED, REUSED]);
      });

    it("compares the root of an XSD's message", async () => {
      const found: string[] = [];
      for (const body of ['<Pay id="1"/>', "<Pay id='1'></Pay>", '<Refund id="1"/>'])
        found.push(await send('/papers', 'k', [body, { 'content-type': 'application/xml' }]));
      assert.deepEqual(found, ['new', 'repeat', REUSED]);
    });

    it('knows a repeat in the other mode, and after a version reads events differently', async () => {
      assert.equal(await send('/events', 'event', MODES.binary(EVENT)), 'new');
      assert.equal(await send('/events', 'event', MODES.structured(EVENT)), 'repeat');
      assert.equal(await send('/events', 'plain', [1, {}]), 'new');
      for (const mode of ['wrap', 'none']) {
        await engine.deploy(filesOf(`cloudevents-mode: ${mode}`));
        assert.equal(await send('/events', 'event', MODES.binary(EVENT)), 'repeat');
        assert.equal(await send('/events', 'plain', [1, {}]), 'repeat');
      }
    });
  });
}
