/** Gives every class of status, content type and empty body to a call under editions 5 and 6. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { CALL, startShop } from './bank.ts';

const RETRY = 'retry: { attempts: 3, delay: PT0.01S }';

/** The saga tells a failure whose outcome is known from one whose outcome is not. */
const saga = (channel) => `steps:
  - try: [{ call: ${channel}, ${CALL}, ${RETRY}, compensate: [{ set: { isRefunded: true } }] }]
    on-error:
      - { code: SUTRA.EXTERNAL_TASK.TERMINAL, steps: [{ compensate: all }, { end: unpaid }] }
      - { code: DECLINED, steps: [{ end: declined }] }
  - end: paid`;

const channels = {
  plain: '',
  mapped: `response: { statuses: { 402: { error: DECLINED }, 403: fail, 501: fail, 502: retry, 4xx: { error: DECLINED } } }`,
  created: 'response: { statuses: { 201: accept } }',
  lenient: `response: { statuses: { 4xx: accept, 5xx: accept } }`,
  reading: `request: { method: GET, query: { script: '="[" + string join(for each in script return string(each), ",") + "]"' } }`,
};

let shop;
before(async () => {
  shop = await startShop();
  const flows = Object.fromEntries(Object.keys(channels).map((name) => [name, saga(name)]));
  for (const edition of [5, 6]) await shop.deploy(edition, channels, flows);
});
after(() => shop.stop());

/** A row has a script, and the state and number of requests that follow under editions 5 and 6. */
async function check(flow, rows) {
  const run = async (script, edition) => {
    const { state, sent, incident } = await shop.order(`${flow}${edition}`, script);
    return `${incident?.kind === 'outcome-unknown' ? 'saga asks' : state} ${sent}`;
  };
  const found = await Promise.all(
    rows.map(async ([script]) => [script, await run(script, 5), await run(script, 6)]),
  );
  assert.deepEqual(found, rows);
}

test('every 2xx but 202 completes a call of edition 6, whatever its body', async () => {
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
      const [older, newer] = [await shop.order('plain5', script), await shop.order('plain6', script)];
      const [paid, waits] = [
        ['paid', status === 204 ? {} : result],
        ['waits', undefined],
      ];
      assert.deepEqual(
        [older, newer].map(({ state, payment }) => [state, payment]),
        [status === 200 && text !== '' ? paid : waits, status === 202 ? waits : paid],
        JSON.stringify(script),
      );
    });
    await Promise.all(checks);
  }
});

test('the log names the status after which a call of edition 5 waits, and a remedy that works', async () => {
  await check('plain', [[[201], 'waits 1', 'paid 1']]);
  const lines = shop.engine.log.lines.filter((line) => /response-cannot-come.*"status":201/.test(line));
  assert.equal(lines.length, 1);
  assert.ok(lines[0].includes(channels.created), lines[0]);
  await check('created', [[[201], 'paid 1', 'paid 1']]);
});

test('a success that cannot be read reaches no handler', () =>
  check('plain', [
    [[[200, '{']], 'JSON_INVALID 1', 'JSON_INVALID 1'],
    [[[201, '{']], 'waits 1', 'JSON_INVALID 1'],
  ]));

test('a refusal, a 429 and a 503 raise no doubt', () =>
  check('plain', [
    ...[301, 307, 400, 402, 409].map((status) => [[status], 'unpaid 1', 'unpaid 1']),
    ...[408, 425, 429, 503].map((status) => [[status], 'unpaid 3', 'unpaid 3']),
    [[503, 409], 'unpaid 2', 'unpaid 2'],
  ]));

test('a lost connection, a 303 and any other 5xx leave the outcome unknown', () =>
  check('plain', [
    ...[500, 502, 524].map((status) => [[status], 'unpaid 3', 'saga asks 3']),
    ...[504, 'cut'].map((answer) => [[answer], 'saga asks 3', 'saga asks 3']),
    [[303], 'unpaid 1', 'OUTCOME_UNKNOWN 1'],
  ]));

test('doubt ends with a success, and outlasts a refusal', () =>
  check('plain', [
    [[500, 200], 'paid 2', 'paid 2'],
    [[500, 409, 200], 'unpaid 2', 'paid 3'],
    [['cut', 409], 'saga asks 2', 'saga asks 3'],
    [[500, 503], 'unpaid 3', 'saga asks 3'],
    [[500, 429, 401], 'unpaid 3', 'OUTCOME_UNKNOWN 3'],
  ]));

test('only a status that is mapped by its number ends doubt', async () => {
  await check('mapped', [
    [[400], 'declined 1', 'declined 1'],
    [[501], 'unpaid 1', 'unpaid 1'],
    [[502], 'unpaid 3', 'saga asks 3'],
    [['cut', 402], 'declined 2', 'declined 2'],
    [['cut', 403], 'saga asks 2', 'unpaid 2'],
    [[500, 400], 'declined 2', 'OUTCOME_UNKNOWN 2'],
    [[500, 409, 200], 'declined 2', 'paid 3'],
  ]);
  await check('lenient', [
    [[404], 'paid 1', 'paid 1'],
    [[500], 'paid 1', 'OUTCOME_UNKNOWN 1'],
  ]);
});

test('a GET is never in doubt', () =>
  check('reading', [
    [[500], 'unpaid 3', 'unpaid 3'],
    [[500, 409], 'unpaid 2', 'unpaid 2'],
    [[504], 'saga asks 3', 'unpaid 3'],
  ]));
