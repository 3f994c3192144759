/** A request that a release before 0.9.0 has stored gets the same terms as a new one. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { CALL, startShop } from './bank.ts';

const SLOW = 'retry: { attempts: 3, delay: PT1H }';
const paying = (channel) => `steps:
  - try: [{ call: ${channel}, ${CALL}, ${SLOW} }]
    on-error:
      - { code: SUTRA.EXTERNAL_TASK.TERMINAL, steps: [{ end: another-way }] }
      - { code: DECLINED, steps: [{ end: declined }] }
  - end: paid`;

const channels = {
  plain: '',
  mapped: 'response: { statuses: { 402: { error: DECLINED }, 4xx: { error: DECLINED } } }',
  lasting: 'key-lifetime: P7D',
};
const flows = {
  ...Object.fromEntries(Object.keys(channels).map((name) => [name, paying(name)])),
  send: `steps: [{ send: plain, body: '={ script: script }' }, { end: sent }]`,
  saga: `steps:
  - try: [{ call: plain, ${CALL}, ${SLOW}, compensate: [{ set: { isRefunded: true } }] }]
    on-timeout: { after: P1D, steps: [{ compensate: all }, { end: late }] }`,
};

/** Release 0.8.0 stored an address, and a lifetime only if the channel had one. Earlier ones stored nothing about doubt. */
const ROWS = {
  '0.8.0': `policy = CASE WHEN channel = 'lasting' THEN policy ELSE policy #- '{terms,keyLifetimeMs}' END`,
  '0.7.0': `policy = policy - 'terms' - 'isInDoubt', claimed_at = NULL, judged_attempt = 0, doubt_since = NULL`,
};

let shop;
before(async () => {
  shop = await startShop({
    SUTRA_OUTBOX_RETRY_BASE_DELAY: 'PT1H',
    SUTRA_OUTBOX_RETRY_MAX_DELAY: 'PT1H',
    SUTRA_OUTBOX_TICK_INTERVAL: 'PT0.05S',
  });
  await shop.deploy(channels, flows);
});
after(() => shop.stop());

const deliveryOf = async (id) =>
  (await shop.engine.get(`/sutra/deliveries?instanceId=${id}`)).body.deliveries[0];

/** Starts an order whose first attempt fails, and leaves its row as the release would have. */
async function storedBy(release, flow, script) {
  const id = await shop.start(flow, script);
  await eventually(async () => (await deliveryOf(id)).lastError ?? undefined);
  await shop.changeRow(id, ROWS[release]);
  return id;
}

async function outcomeAfter(id, duration) {
  await shop.changeRow(id, `created_at = created_at - interval '${duration}'`);
  await shop.passTime(id, duration);
  const { state, sent, incident } = await shop.settled(id);
  return `${incident?.code ?? state} ${sent}`;
}

async function check(release, rows) {
  const found = rows.map(async ([flow, script, duration]) => {
    const id = await storedBy(release, flow, script);
    return [flow, script, duration, await outcomeAfter(id, duration)];
  });
  assert.deepEqual(await Promise.all(found), rows);
}

for (const release of Object.keys(ROWS)) {
  test(`a refusal does not decide a request that ${release} has left in doubt`, () =>
    check(release, [
      ['plain', [504, 400], 'PT1M', 'SUTRA.OUTBOX.OUTCOME_UNKNOWN 2'],
      ['mapped', [504, 400], 'PT1M', 'SUTRA.OUTBOX.OUTCOME_UNKNOWN 2'],
      ['send', [504, 400], 'PT1M', 'SUTRA.OUTBOX.OUTCOME_UNKNOWN 2'],
      ['mapped', [504, 402], 'PT1M', 'declined 2'],
      ['plain', [504, 200], 'PT1M', 'paid 2'],
    ]));

  test(`a call of ${release} has the default lifetime of a key, and a send has none`, () =>
    check(release, [
      ['plain', [504, 200], 'PT23H', 'paid 2'],
      ['plain', [504, 200], 'PT25H', 'SUTRA.OUTBOX.KEY_EXPIRED 1'],
      ['send', [504, 200], 'P9D', 'sent 2'],
    ]));

  test(`a saga asks a person about a call that ${release} has left in doubt`, async () => {
    const id = await storedBy(release, 'saga', [500]);
    const timer = (await shop.engine.instance(id)).waits.find(({ kind }) => kind === 'timer');
    await shop.engine.post(`/sutra/instances/${id}/timers/${timer.id}/fire`, {});
    assert.equal((await shop.settled(id)).incident?.code, 'SUTRA.CORE.OUTCOME_UNKNOWN');
  });
}

test('a stored request keeps its own lifetime, and one that was never in doubt may be refused', () =>
  check('0.8.0', [
    ['lasting', [504, 200], 'P2D', 'paid 2'],
    ['plain', [503, 400], 'P2D', 'another-way 2'],
  ]));

test('a request of 0.7.0 that was last turned away is sent again at any age, and a refusal goes to a person', () =>
  check('0.7.0', [
    ['plain', [503, 200], 'P2D', 'paid 2'],
    ['plain', [503, 400], 'P2D', 'SUTRA.OUTBOX.OUTCOME_UNKNOWN 2'],
  ]));

test('the list of deliveries shows that the default lifetime has passed', async () => {
  const id = await storedBy('0.8.0', 'plain', [504, 200]);
  await outcomeAfter(id, 'PT25H');
  assert.equal((await deliveryOf(id)).isKeyExpired, true);
});
