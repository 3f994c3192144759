/** Gives every class of status, content type and empty body to a call. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { CALL, startShop } from './bank.ts';

const RETRY = 'retry: { attempts: 3, delay: PT0.01S }';
const UNDO = ', compensate: [{ set: { isRefunded: true } }]';

/** The saga tells a failure whose outcome is known from one whose outcome is not. */
const saga = (channel) => `steps:
  - try: [{ call: ${channel}, ${CALL}, ${RETRY}${UNDO} }]
    on-error:
      - { code: SUTRA.EXTERNAL_TASK.TERMINAL, steps: [{ compensate: all }, { end: unpaid }] }
      - { code: DECLINED, steps: [{ end: declined }] }
  - end: paid`;

const channels = {
  plain: '',
  mapped: `response: { statuses: { 402: { error: DECLINED }, 403: fail, 501: fail, 502: retry, 4xx: { error: DECLINED } } }`,
  accepted: 'response: { statuses: { 202: accept } }',
  lenient: `response: { statuses: { 4xx: accept, 5xx: accept } }`,
  reading: `request: { method: GET, query: { script: '="[" + string join(for each in script return string(each), ",") + "]"' } }`,
};

let shop;
before(async () => {
  shop = await startShop();
  const flows = Object.fromEntries(Object.keys(channels).map((name) => [name, saga(name)]));
  await shop.deploy(channels, {
    ...flows,
    look: saga('reading').replace(UNDO, '').replace('{ compensate: all }, ', ''),
  });
});
after(() => shop.stop());

/** A row has a script, and the state and number of requests that follow. */
async function check(flow, rows) {
  const run = async (script) => {
    const { state, sent, incident } = await shop.order(flow, script);
    return `${incident?.kind === 'outcome-unknown' ? 'saga asks' : state} ${sent}`;
  };
  const found = await Promise.all(rows.map(async ([script]) => [script, await run(script)]));
  assert.deepEqual(found, rows);
}

test('every 2xx but 202 completes a call, whatever its body', async () => {
  const bodies = [
    ['{"id":1}', 'application/json', { id: 1 }],
    ['{"id":1}', 'application/vnd.bank+json', { id: 1 }],
    ['done', 'text/plain', 'done'],
    ['', 'application/json', {}],
    ['', 'text/html', {}],
    ['', 'application/xml', {}],
    ['', null, {}],
  ];
  for (const status of [200, 201, 202, 204, 299]) {
    const checks = bodies.map(async ([text, type, result]) => {
      const script = [[status, text, type === null ? {} : { 'content-type': type }]];
      const { state, payment } = await shop.order('plain', script);
      const paid = ['paid', status === 204 ? {} : result];
      assert.deepEqual(
        [state, payment],
        status === 202 ? ['OUTCOME_UNKNOWN', undefined] : paid,
        JSON.stringify(script),
      );
    });
    await Promise.all(checks);
  }
});

test('a call whose response cannot come has an incident, which names a remedy that works', async () => {
  const { incident } = await shop.order('plain', [202]);
  assert.ok(incident.message.includes(channels.accepted), incident.message);
  await check('accepted', [[[202], 'paid 1']]);
});

test('a success that cannot be read reaches no handler', () =>
  check('plain', [
    [[[200, '{']], 'JSON_INVALID 1'],
    [[[201, '{']], 'JSON_INVALID 1'],
  ]));

test('a refusal, a 429 and a 503 raise no doubt', () =>
  check('plain', [
    ...[301, 307, 400, 402, 409].map((status) => [[status], 'unpaid 1']),
    ...[408, 425, 429, 503].map((status) => [[status], 'unpaid 3']),
    [[503, 409], 'unpaid 2'],
  ]));

test('a lost connection, a 303 and any other 5xx leave the outcome unknown', () =>
  check('plain', [
    ...[500, 502, 524].map((status) => [[status], 'saga asks 3']),
    ...[504, 'cut'].map((answer) => [[answer], 'saga asks 3']),
    [[303], 'OUTCOME_UNKNOWN 1'],
  ]));

test('doubt ends with a success, and outlasts a refusal', () =>
  check('plain', [
    [[500, 200], 'paid 2'],
    [[500, 409, 200], 'paid 3'],
    [['cut', 409], 'saga asks 3'],
    [[500, 503], 'saga asks 3'],
    [[500, 429, 401], 'OUTCOME_UNKNOWN 3'],
  ]));

test('only a status that is mapped by its number ends doubt', async () => {
  await check('mapped', [
    [[400], 'declined 1'],
    [[501], 'unpaid 1'],
    [[502], 'saga asks 3'],
    [['cut', 402], 'declined 2'],
    [['cut', 403], 'unpaid 2'],
    [[500, 400], 'OUTCOME_UNKNOWN 2'],
    [[500, 409, 200], 'paid 3'],
  ]);
  await check('lenient', [
    [[404], 'paid 1'],
    [[500], 'OUTCOME_UNKNOWN 1'],
  ]);
});

test('a GET is in doubt only if it has undo steps', async () => {
  await check('look', [
    [[500], 'unpaid 3'],
    [[500, 409], 'unpaid 2'],
    [[504], 'unpaid 3'],
  ]);
  await check('reading', [[[504], 'saga asks 3']]);
});
