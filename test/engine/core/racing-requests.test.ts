/** A stored package may have a timer that repeats a guarded call beside it, which a new package is refused for. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { callsOf, modelOf } from '../../definitions/notations/flows/flow-package.ts';
import { directory, DEPLOYMENT_ID, Instance } from './instance.ts';

const BANK = 'transport: http, bind: "https://bank.invalid"';
const PAY = '{ call: pay }';
const AGAIN = '{ call: pay, id: again }';

function started(handler: string, { steps = PAY, keys = BANK } = {}): Instance {
  const model = modelOf({
    channels: [`{ name: pay, ${keys} }`, `{ name: other, ${BANK} }`],
    'flows/p.yaml': `steps: [{ try: [${steps}], on-timeout: { id: late, after: PT1M, continue: true, steps: [${handler}] } }]`,
    'flows/sub.yaml': `steps: [${PAY}]`,
  });
  const channels = { has: () => true, definitionOf: (name: string) => model.channels.get(name) };
  const calls = {
    ...directory({ [DEPLOYMENT_ID]: [...model.processes.values()] }),
    channelsOf: () => channels,
  };
  return new Instance(model.processes.get('p'), { channels, calls }).start();
}

for (const [name, handler, options] of [
  ['calls its channel', AGAIN, {}],
  ['sends to its channel', '{ send: pay }', {}],
  ['calls its channel in another flow', '{ flow: sub }', {}],
  ['calls the channel of a called flow', AGAIN, { steps: '{ flow: sub }' }],
  ['repeats a call with undo steps', AGAIN, { steps: '{ call: pay, compensate: [{ call: other }] }' }],
  ["calls its worker's channel", AGAIN, { keys: 'transport: pull, task: { effect: once }' }],
] as const)
  test(`a timer beside a guarded call is held for a person if it ${name}`, () => {
    const instance = started(handler, options).fire('late');
    const [{ call, isOpen }] = instance.ofKind('callIncident');
    assert.deepEqual([isOpen, callsOf(instance)], [true, ['pay']]);
    instance.mustAdvance({ kind: 'resolveCall', interruptedCallId: call.id, undo: null });
    assert.deepEqual([instance.sends.length, instance.snapshot.interruptedCalls], [2, undefined]);
  });

for (const [name, handler, options] of [
  ['uses another channel', '{ call: other }', {}],
  ['is marked', '{ call: pay, id: again, intended: CALLS_RACE }', {}],
  ['repeats a harmless call', AGAIN, { keys: `${BANK}, effect: harmless` }],
  ['repeats a call that declares nothing', AGAIN, { keys: 'transport: pull' }],
] as const)
  test(`a timer beside a call makes its request if it ${name}`, () => {
    const instance = started(handler, options).fire('late');
    assert.equal(instance.snapshot.interruptedCalls, undefined);
    assert.equal(instance.sends.length, 2);
  });

test('a timer makes its request once the call beside it has been answered', () => {
  const instance = started(AGAIN, { steps: `${PAY}, { user-task: Confirm }` });
  assert.deepEqual(callsOf(instance.answer('call-pay').fire('late')), ['pay', 'pay']);
});
