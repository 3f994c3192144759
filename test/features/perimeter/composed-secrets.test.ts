/** A text that was put together from a secret may hold an earlier value of it, beside the present one. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { describe, test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { listen } from '../../support/lines.ts';
import { Readers } from './readers.ts';

const order = { id: 'ORD-0042', town: 'Lisbon' };
const QUOTE = 'Parcel ORD-0042 to Lisbon: xq83920.pdf, xz11111.pdf';
const SHOWN = 'Parcel ORD-0042 to Lisbon: x[withheld].pdf, x[withheld].pdf';

const CODES = ['q83920', 'z11111'];

const files = {
  'templates/first.hbs': 'Code G-{{person.code}}',
  'templates/next.hbs': 'Parcel {{order.id}} to {{place}}: {{note}} and G-{{person.code}}',
  'templates/all.json.hbs': '{"parcel": {{json vars}} }',
  'templates/quoted.json.hbs': '{"parcel": "{{note}} {{person.code}}"}',
  'templates/next.xsl': `<xsl:stylesheet version="1.0" xmlns:xsl="http://www.w3.org/1999/XSL/Transform">
    <xsl:param name="order"/><xsl:param name="note"/><xsl:param name="person"/>
    <xsl:template match="/"><Parcel id="{$order/id}" old="{$note}" new="{$person/code}"/></xsl:template>
  </xsl:stylesheet>`,
};
const first = [{ render: 'first.hbs' }, { set: { note: '=responseBody' } }];
const next = { render: 'next.hbs', input: { place: '=order.town' } };
const begun = [{ set: { note: '="G-" + person.code' } }];
const appended = { set: { note: '=note + " and G-" + person.code' } };
const call = (name, text = '=responseBody') => ({ call: name, input: { text } });
const secret = { sensitive: true };

describe('an earlier value of a secret', () => {
  const readers = new Readers();

  /** The steps `before` see the first code, and those `after` the second. */
  async function run(
    name,
    { before = begun, after, variables = {}, flows = {}, codes = CODES, input, ...options },
  ) {
    const lookUp = (id) => ({ call: name, id, input: 'none', output: 'person' });
    const steps = [lookUp('ask'), ...before, lookUp('again'), ...after];
    const flow = { variables: { person: secret, ...variables }, steps };
    await readers.deploy(name, { [name]: flow, ...flows }, 1, { files, ...options });
    const id = await readers.start(name, { order, ...input });
    for (const code of codes) await readers.answer(name, { code });
    return id;
  }

  async function assertHidden(id, expected = SHOWN) {
    const shown = await readers.read(id);
    assert.equal(/.{0,60}(?:q83920|z11111)/.exec(shown)?.[0], undefined);
    assert.ok(shown.includes(expected), /"lastError":"[^"]*"/.exec(shown)?.[0]);
  }

  const stories = {
    rendered: (name) => ({ before: first, after: [next, call(name)] }),
    xslt: (name) => ({ after: [{ render: 'next.xsl' }, call(name)] }),
    'all-variables': (name) => ({ after: [{ render: 'all.json.hbs' }, call(name)] }),
    escaped: (name) => ({
      before: [{ set: { note: '="Code\\n" + person.code' } }],
      after: [{ render: 'quoted.json.hbs' }, call(name)],
    }),
    joined: (name) => ({
      before: [{ set: { note: '="G" + person.code' } }],
      after: [{ set: { note: '=note + person.code' } }, call(name, '=note')],
    }),
    declared: (name) => ({ variables: { note: secret }, after: [appended, call(name, '=note')] }),
    'declared-send': (name) => ({
      variables: { note: secret },
      after: [appended, { send: name, body: '={text: note}' }, { 'user-task': 'Look' }],
    }),
    'called-flow': (name) => ({
      after: [{ flow: 'writer', output: { note: '=responseBody' } }, call(name, '=note')],
      flows: { writer: { variables: { person: secret }, steps: [next] } },
    }),
  };
  for (const [name, story] of Object.entries(stories))
    test(`is hidden, unlike the model's words and ordinary data: ${name}`, async () => {
      const id = await run(name, story(name));
      await readers.complain(name, QUOTE);
      await assertHidden(id);
    });

  test("is hidden if a send has a template's text", async () => {
    const send = { send: 'sent', body: '={text: responseBody}' };
    const id = await run('sent', { before: first, after: [next, send, { 'user-task': 'Look' }] });
    await readers.complain('sent', QUOTE);
    await assertHidden(id, 'x[withheld].pdf, x[withheld].pdf');
  });

  test('is hidden if its text has changed since the request', async () => {
    const id = await run('changed', { after: [appended, call('changed', '=note')] });
    await readers.post(`/sutra/instances/${id}/variables`, { variables: { note: null } });
    await readers.complain('changed', QUOTE);
    await assertHidden(id);
  });

  for (const [name, codes, quote, shown] of [
    ['digits', ['483920', '771204'], 'G483920, 771204.pdf', 'G[withheld], [withheld].pdf'],
    ['letters', ['asthma', 'gout'], 'sampleAsthma.pdf, gout2', 'sample[withheld].pdf, [withheld]2'],
  ])
    test(`is hidden if it is joined to another, unlike the words that only resemble them: ${name}`, async () => {
      const id = await run(name, {
        codes,
        before: [{ set: { note: '="Parcel" + person.code' } }],
        after: [
          { set: { note: '=note + person.code' } },
          { call: name, id: 'third', input: 'none', output: 'person' },
          call(name, '=note + " " + person.code'),
        ],
      });
      await readers.answer(name, { code: 'z11111' });
      const others = 'Parcel ORD-0042 is astute, 839 of 4812:';
      await readers.complain(name, `${others} ${quote}`);
      await assertHidden(id, `"lastError":"${others} ${shown}"`);
      assert.doesNotMatch(await readers.read(id), new RegExp(`(?<![a-f\\d])(?:${codes.join('|')})\\b`, 'i'));
    });

  const large = { scan: 'p'.repeat(1024 * 1024) };
  const withScan = (name) => ({ call: name, input: { text: '=note', scan: '=scan' } });
  const sendWithScan = (name) => ({ send: name, body: '={text: note, scan: scan}' });
  const appendedScan = { set: { note: '=note + " " + scan' } };
  const WHOLE = '"lastError":"[withheld]"';
  for (const [name, { steps, expected = SHOWN, variables }] of Object.entries({
    // One expression makes the whole body of a send, so any of its texts may have a short secret in it.
    'large-send': { steps: [sendWithScan('large-send')], expected: WHOLE },
    'known-secret': { steps: [withScan('known-secret')], variables: { scan: secret } },
    'large-text': { steps: [appendedScan, call('large-text', '=note')], expected: WHOLE },
  }))
    test(`is hidden in a request of over 1 MiB, whose error goes whole only if the text is that large: ${name}`, async () => {
      const after = [appended, ...steps, { 'user-task': 'Look' }];
      const id = await run(name, { after, variables, input: large });
      const task = await readers.engine.fetchTask(name);
      if (expected === WHOLE) await readers.report(task, 'publish', { values: [QUOTE, { note: QUOTE }] });
      await readers.report(task, 'failure', { errorMessage: QUOTE, retryable: false });
      await assertHidden(id, expected);
    });

  test('is hidden in a called flow of a package without secrets', async () => {
    await readers.deploy('courier', { courier: { steps: [call('courier', '=letter')] } });
    const id = await run('caller', {
      after: [next, { flow: 'courier', input: { letter: '=responseBody' } }],
    });
    await readers.complain('courier', QUOTE);
    await assertHidden(id);
  });

  test("is hidden in the error of an HTTP call whose connector sends a template's text", async (t) => {
    const port = await listen(
      t,
      createServer((_, response) => response.writeHead(400).end(`No messages. ${QUOTE}`)),
    );
    const request = { method: 'POST', path: '/messages', body: '={message: text}' };
    const channels = [{ name: 'peer', transport: 'http', bind: `http://127.0.0.1:${port}/`, request }];
    const id = await run('connector', { before: first, after: [next, call('peer')], channels });
    await eventually(
      async () => (await readers.get(`/sutra/incidents?instanceId=${id}`)).incidents.length > 0,
    );
    await assertHidden(id, `No messages. ${SHOWN}`);
  });
});
