/** Few generated subjects get as far as a second undo step or a second attempt, so every run compares these chosen ones. */
import type { Subject } from './subjects.ts';

const LOCK_MS = 600_000;
export const ORDER = {
  id: 'ORD-2027-0042',
  deliverOn: '2027-01-15',
  total: 120,
  lines: ['ink', 'pen', 'pad'],
};
export const CARD = { number: '4111111111111111', month: 6, year: 2029, pin: 'qzxw' };

const CHANNELS = `
channels:
  - { name: orders, transport: http, ack-mode: on-complete }
  - { name: work, transport: pull }
  - name: bank
    transport: pull
    task: { retry: { attempts: 3, delay: PT20S }, lost-lock: spends, timeout: PT1H, effect: idempotent, priority: =7 }
  - { name: courier, transport: pull, task: { effect: once, retry: { attempts: 2, delay: PT20S } } }`;

const BOOKING = `
steps:
  - { start: orders, variable: order, alias: { orderId: { expression: =order.id, unique: true } } }
  - try:
      - for-each: line
        in: =order.lines
        one-by-one: true
        steps:
          - call: work
            id: reserve
            input: { line: =line }
            output: held
            compensate: [{ call: work, id: release, input: { id: =held.id } }]
      - call: bank
        id: charge
        input: { total: =order.total }
        headers: { x-order: =order.id }
        timeout: P1D
        output: payment
        compensate:
          - { call: bank, id: refund, input: { id: =payment.id } }
          - { call: work, id: apologise, input: { id: =order.id } }
      - { call: courier, id: ship, input: { id: =order.id } }
    on-error:
      code-variable: code
      steps: [{ compensate: all }, { reply: '={refused: code}' }]`;

const CHECKOUT = {
  order: `
steps:
  - { start: orders, variable: order }
  - { flow: pay, input: { total: =order.total }, output: { paymentId: =payment.id } }
  - set: { invoice: '="INV-" + order.id' }
  - user-task: Pack
    id: pack
    title: '="Pack " + order.id'
    description: Use a small box.
    candidate-groups: [packers]
    due: P2D
    follow-up: P1D
    priority: 70
  - reply: '={invoice: invoice}'`,
  pay: `
variables: { card: { sensitive: true } }
steps:
  - { call: work, id: look-up, input: { total: =total }, output: card }
  - { call: bank, id: charge, input: { card: =card, total: =total }, output: payment }`,
};

const INSTALMENTS = {
  order: `
steps:
  - { start: orders, variable: order }
  - { flow: pay, id: deposit, input: { amount: 20 }, output: deposit }
  - { flow: pay, id: rest, input: { amount: =order.total - 20 }, output: rest }
  - try: [{ user-task: Approve, id: approve, assignee: ann }]
    on-timeout: { after: PT5M, steps: [{ set: { isLate: true } }] }
  - compensate: all
  - reply: '=[deposit.id, rest.id]'`,
  pay: `
inputs: { amount: number }
result: { id: =payment.id }
steps:
  - call: bank
    id: charge
    input: { amount: =amount }
    output: payment
    throws: [{ code: RISKY, when: =payment.risk > 80 }]
    compensate: [{ call: bank, id: refund, input: { id: =payment.id, amount: =amount } }]
  - call: work
    id: book
    input: { id: =payment.id }
    compensate: [{ call: work, id: reverse, input: { id: =payment.id } }]`,
};

/** Every fetch asks on all channels, so that it also gets a task that comes out of turn. */
const FETCH = ['fetch', ['work', 'bank', 'courier'], LOCK_MS];
const attempt = (channel: string, report: object) => [FETCH, ['report', channel, 0, report]];
const success = (channel: string, result = {}) => attempt(channel, { kind: 'complete', result });
const failure = (channel: string, more = {}) =>
  attempt(channel, { kind: 'failure', outcome: 'failed', ...more });
const pause = (seconds: number) => [['pass', seconds * 1000]];

/** @param settings are lines of `package.yaml` @param scenes are lists of actions */
function saga(settings: string, flows: Record<string, string>, scenes): Subject {
  return {
    text: [settings, ...Object.values(flows)].join('\n'),
    labels: { tenant: 'acme', module: 'shop' },
    filesOf: (version) => ({
      'package.yaml': `labels: { tenant: acme, module: shop, version: '${version}' }\n${settings}`,
      'channels.yaml': CHANNELS,
      ...Object.fromEntries(Object.entries(flows).map(([id, text]) => [`flows/${id}.yaml`, text])),
    }),
    actionsFor: () => [['send', 'orders', ORDER], ...scenes.flat()],
  };
}

function booking(edition: number): Subject {
  return saga(`edition: ${edition}`, { order: BOOKING }, [
    failure('work'),
    pause(11),
    ...ORDER.lines.map((line) => success('work', { id: `held-${line}` })),
    failure('bank', { retryAfterMs: 90_000 }),
    pause(100),
    attempt('bank', { kind: 'unlock' }),
    pause(60),
    success('bank', { id: 'P1' }),
    failure('courier', { outcome: 'unknown' }),
    [['retry', 'courier']],
    attempt('courier', { kind: 'bpmn-error', code: 'NO_ROUTE' }),
    failure('bank', { isFinal: true }),
    [['set', { payment: { id: 'P1-corrected' } }]],
    [['repairTask', 'bank', 'renew', {}]],
    success('bank'),
    success('work'),
    ...ORDER.lines.map(() => success('work')),
  ]);
}

/** The order has the year 2027 in its id and in its date. */
export function checkout(cardYear: number, quote = ` for ${CARD.number}`): Subject {
  const subject = saga('edition: 5', CHECKOUT, [
    success('work', { ...CARD, year: cardYear }),
    failure('bank', { isFinal: true, quote }),
    [['retry', 'bank']],
    success('bank', { id: 'P1' }),
    [['finish', 'pack', { box: 'small' }]],
    [['search', 'order.id', ORDER.id]],
  ]);
  return { ...subject, secrets: new RegExp(`${CARD.number}|${CARD.pin}`, 'gi') };
}

export const SAGAS = {
  'a saga retries its calls, and undoes them in reverse': booking(5),
  'the same saga runs under edition 4': booking(4),
  'a clerk packs an order that was paid with a sensitive card': checkout(
    CARD.year,
    ` for ${CARD.number}, see pin_of_${CARD.pin}.pdf`,
  ),
  'flows with inputs are migrated and undone': saga('edition: 5\nstrict-conditions: true', INSTALMENTS, [
    ...['P1', 'P2'].flatMap((id) => [success('bank', { id, risk: 1 }), success('work')]),
    [['migrate']],
    pause(330),
    ...['work', 'bank', 'work', 'bank'].map((channel) => success(channel)),
  ]),
};
