/** A service quotes a transient secret that a channel or a template has put into its request. Each case has a package of its own. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { describe, test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { listen } from '../../support/lines.ts';
import { cardFlows, charge } from './card-flows.ts';

const SPACED = '4929 7183 5526 0417';
const JOINED = SPACED.replaceAll(' ', '');
const PASSWORD = 'PÄ55 <w@rd>/+\'&"7183%\\';
const FORM = 'application/x-www-form-urlencoded';

describe('a service that quotes a transient secret', () => {
  const { readers, begin, variablesOf } = cardFlows();

  async function peerOf(t, request, status, answer) {
    const server = createServer((_, response) =>
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(answer)),
    );
    return [
      { name: 'peer', transport: 'http', bind: `http://127.0.0.1:${await listen(t, server)}/`, request },
    ];
  }

  async function readFailed(id) {
    await eventually(async () => (await readers.get(`/sutra/incidents?instanceId=${id}`)).incidents[0]);
    return readers.read(id);
  }

  const placesOf = (value) => ({
    'a header': { headers: { 'X-Card': `=${value}` }, body: '={a: 1}' },
    'a header of a GET': { method: 'GET', headers: { 'X-Card': `=${value}` } },
    'a query': { query: { card: `=${value}` }, body: '={a: 1}' },
    'a body': { body: `={pan: ${value}}` },
    'a form': { 'content-type': FORM, body: `={pan: ${value}}` },
  });
  for (const input of ['card', 'pan'])
    for (const source of ['card', 'answer.echo'])
      for (const [value, quoted] of [
        [input, SPACED],
        [`replace(${input}, " ", "")`, JOINED],
      ])
        for (const [place, request] of Object.entries(placesOf(value)))
          test(`has it hidden in an error, if ${place} has ${value} from ${source}`, async (t) => {
            const channels = await peerOf(t, request, 400, { error: `bad card ${quoted} today` });
            const pay = { call: 'peer', input: { [input]: `=${source}` }, output: 'paid' };
            const isDirect = source === 'card';
            const { name, id } = await begin((call) => (isDirect ? [pay] : [charge(call), pay]), {
              card: SPACED,
              channels,
            });
            if (!isDirect) await readers.answer(name, { echo: SPACED });
            const read = await readFailed(id);
            assert.doesNotMatch(read, /4929 ?7183|5526 ?0417/);
            assert.match(read, / \[withheld\] today/);
          });

  test('has a short one hidden in an error, if a header has it', async (t) => {
    const channels = await peerOf(t, placesOf('code')['a header'], 400, { error: 'bad code 739 today' });
    const { id } = await begin(() => [{ call: 'peer', input: { code: '=card' }, output: 'paid' }], {
      card: '739',
      channels,
    });
    assert.match(await readFailed(id), /bad code \[withheld\] today/);
  });

  test('has an error shown whole that quotes only an ordinary header', async (t) => {
    const request = { headers: { 'X-Order': '=ref', 'X-Kind': 'purchase' }, body: '={pan: pan}' };
    const error = 'no purchase for BASKET-20270042';
    const channels = await peerOf(t, request, 400, { error });
    const pay = { call: 'peer', input: { pan: '=card', ref: '=basket' }, output: 'paid' };
    const { id } = await begin(() => [pay], { card: SPACED, given: { basket: 'BASKET-20270042' }, channels });
    assert.match(await readFailed(id), new RegExp(error));
  });

  for (const [format, template] of Object.entries({
    'xml.hbs': '<pay><pw>{{card}}</pw></pay>',
    'csv.hbs': 'pw\n{{card}}\n',
    'url.txt.hbs': 'pw={{escapeUrl card}}',
    'json.txt.hbs': 'pw: "{{escapeJson card}}"',
  }))
    for (const isWorker of [false, true])
      test(`has it withheld from an answer, if ${format} has escaped it for ${isWorker ? 'a worker' : 'HTTP'}`, async (t) => {
        const answer = { echo: PASSWORD, state: 'fine' };
        const channels = await peerOf(t, { 'content-type': 'text/plain', body: '=doc' }, 200, answer);
        const steps = (call) => [
          { render: `r.${format}`, output: 'doc' },
          { call: isWorker ? call : 'peer', input: { doc: '=doc' }, output: 'paid' },
        ];
        const files = { [`templates/r.${format}`]: template };
        const { name, id } = await begin(steps, { card: PASSWORD, channels, files });
        if (isWorker) await readers.answer(name, answer);
        const paid = await eventually(async () => (await variablesOf(id)).paid);
        assert.deepEqual(paid, { echo: { withheld: 'card' }, state: 'fine' });
      });
});
