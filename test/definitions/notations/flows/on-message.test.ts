/** `on-message` on a `try` and on a whole flow: what it compiles to, what its handlers can do, and what is refused. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { compileBpmn } from '../../../../definitions/package/compile/compile-bpmn.ts';
import { compileFlow } from '../../../../definitions/package/compile/compile-flow.ts';
import { bpmnToFlows, flowToBpmn } from '../../../../definitions/package/compile/convert.ts';
import { Instance } from '../../../engine/core/instance.ts';
import { saidBy } from '../../../support/same-process.ts';
import { callsOf, lint } from './flow-package.ts';
import { file } from './program-steps.ts';

const call = (name: string, more = {}) => ({ call: name, id: name, input: 'none', ...more });
const undoable = (name: string) => call(name, { compensate: [call(`un-${name}`)] });
const on = (channel: string, steps: unknown[], more = {}) => ({ id: channel, channel, steps, ...more });
const beside = (channel: string, steps: unknown[], more = {}) =>
  on(channel, steps, { continue: true, ...more });
const set = (id: string, pairs: object) => ({ id, set: pairs });

const fileOf = (flow: object) => file(JSON.stringify({ inputs: {}, ...flow }));

function processOf(flow: object) {
  const { processes, findings } = compileFlow(fileOf(flow));
  assert.ok(processes[0], JSON.stringify(findings));
  return processes[0];
}

const started = (flow: object) => new Instance(processOf(flow)).start();

const errorsOf = (flow: object) =>
  compileFlow(fileOf(flow)).findings.filter(({ severity }) => severity === 'error');
const codesOf = (flow: object) => errorsOf(flow).map(({ code }) => code);

/** Each builds a flow that calls `first`, and then runs the steps with the handlers. */
const BLOCKS = {
  'a try': (steps: unknown[], handlers: unknown[]) => ({
    steps: [undoable('first'), { id: 'block', try: steps, 'on-message': handlers }],
  }),
  'a flow': (steps: unknown[], handlers: unknown[]) => ({
    steps: [undoable('first'), ...steps],
    'on-message': handlers,
  }),
};

for (const [title, block] of Object.entries(BLOCKS)) {
  describe(`on-message of ${title}`, () => {
    const running = (steps: unknown[], handlers: unknown[]) =>
      started(block(steps, handlers)).answer('first');

    test('an interrupting handler cancels the steps, and runs its own', () => {
      const instance = running([call('work')], [on('stop', [call('tidy')])]).deliver('stop');
      assert.deepEqual(instance.history('interrupted').includes('work'), true);
      assert.equal(instance.answer('tidy').status, 'completed');
    });

    test('a continuing handler runs for each message, and the block ends after it', () => {
      const instance = running([call('work')], [beside('note', [call('store')])]);
      instance.deliver('note').answer('store').deliver('note').answer('work');
      assert.equal(instance.status, 'running');
      assert.equal(instance.answer('store').status, 'completed');
      assert.deepEqual(callsOf(instance), ['first', 'work', 'store', 'store']);
    });

    test('an end in a continuing handler ends the whole flow', () => {
      const instance = running([call('work')], [beside('note', [{ end: 'cancelled' }])]).deliver('note');
      assert.equal(instance.status, 'completed');
    });

    test('an end among the steps waits for a handler that runs', () => {
      const instance = running([call('work'), { end: 'done' }], [beside('note', [call('store')])]);
      assert.equal(instance.deliver('note').answer('work').status, 'running');
      assert.equal(instance.answer('store').status, 'completed');
    });

    test('an end beside another running branch interrupts a handler that runs', () => {
      const branches = { parallel: [[call('work'), { end: 'done' }], [call('other')]] };
      const instance = running([branches], [beside('note', [call('store')])]);
      assert.equal(instance.deliver('note').answer('work').status, 'completed');
    });

    for (const handler of [on, beside]) {
      const inner = { id: 'inner', try: [undoable('second'), { wait: { timer: 'P1D' } }] };
      const undoAll = { id: 'guarded', try: [{ compensate: 'all' }] };
      for (const [place, undo] of [
        ['the handler', { compensate: 'all' }],
        ['a try in it', undoAll],
      ] as const) {
        test(`compensate: all in ${place} undoes all that has finished, ${handler === on ? 'after' : 'beside'} the steps`, () => {
          const instance = running([inner], [handler('stop', [undo, 'end'])]).answer('second');
          instance.deliver('stop').answer('un-second').answer('un-first');
          assert.equal(instance.status, 'completed');
        });
      }
    }

    test('the steps of earlier runs of a handler are undone too, the latest first', () => {
      const handlers = [beside('note', [undoable('store')]), beside('stop', [{ compensate: 'all' }, 'end'])];
      const instance = running([{ wait: { timer: 'P1D' } }], handlers);
      instance.deliver('note').answer('store').deliver('note').answer('store').deliver('stop');
      assert.equal(instance.answer('un-store').answer('un-store').answer('un-first').status, 'completed');
    });

    test('it becomes BPMN and a flow again, with the same meaning', () => {
      const flow = block(
        [call('work')],
        [on('stop', ['end'], { queue: false }), beside('note', [call('store')])],
      );
      const bpmn = file(flowToBpmn(fileOf(flow)).text, 'p.bpmn');
      const { flows, findings } = bpmnToFlows(bpmn);
      assert.deepEqual(findings, []);
      assert.deepEqual(saidBy(compileBpmn(bpmn).processes[0]), saidBy(processOf(flow)));
      assert.deepEqual(saidBy(compileFlow(file(flows[0]?.text)).processes[0]), saidBy(processOf(flow)));
    });

    test('a continuing handler may wait for a timer, but not for anybody', () => {
      const waiting = (step: object, handler = beside) =>
        codesOf(block([call('work')], [handler('note', [step])]));
      const waits = [
        { wait: 'more' },
        { wait: { signal: 'go' } },
        { 'user-task': 'Look' },
        { wait: [{ channel: 'more' }, { timer: 'P1D' }] },
      ];
      for (const step of waits) {
        assert.deepEqual(waiting({ try: [step] }), ['SUTRA.FLOWS.WAIT_IN_HANDLER']);
        assert.deepEqual(waiting(step, on), []);
      }
      assert.deepEqual(waiting({ wait: { timer: 'PT1M' } }), []);
    });

    test('a continuing handler takes every message, so it has no queue', () => {
      const [error] = errorsOf(block([call('work')], [beside('note', [], { queue: false })]));
      assert.match(
        error?.message ?? '',
        /^queue has no meaning .* a handler with continue: true takes every message/,
      );
    });

    test('handlers share variables, and the steps read them, but a step may not write them too', () => {
      const handlers = [
        beside('a', [set('one', { n: 1 })]),
        beside('b', [call('ask'), set('two', { n: '=n * 2' })]),
      ];
      assert.deepEqual(codesOf(block([call('work'), { send: 'log', body: '=n' }], handlers)), []);
      assert.deepEqual(codesOf(block([call('work', { output: 'n' })], handlers)).slice(0, 1), [
        'SUTRA.FLOWS.VARIABLE_RACE',
      ]);
    });

    test("a handler's message does not overwrite that of a step", () => {
      const echo = (id: string) => ({ id, send: 'log', body: '=payload' });
      const steps = [{ wait: 'order' }, call('work'), echo('last')];
      const instance = running(steps, [beside('note', [echo('each')])]);
      instance.deliver('wait-order', 'the order').deliver('note', 'a note').answer('work');
      const logged = instance.sends.filter(({ channel }) => channel === 'log').map(({ body }) => body);
      assert.deepEqual(logged, ['a note', 'the order']);
    });

    test('each run of a handler has its own message, which nothing else can read', () => {
      const echo = (id: string) => ({ id, send: 'log', body: '=payload' });
      assert.deepEqual(
        codesOf(block([{ wait: 'done' }, echo('last')], [beside('note', [echo('each')])])),
        [],
      );
      const [error] = errorsOf(block([call('work'), echo('last')], [beside('note', [echo('each')])]));
      assert.match(error?.message ?? '', /^"payload" belongs to each run of a handler/);
    });
  });
}

describe('a try with on-message', () => {
  const reminder = { id: 'remind', every: 'R/PT1H', continue: true, steps: [call('mail')] };
  const block = (more: object) => ({ id: 'block', try: [call('work')], ...more });

  test('its continuing timers are exclusive, and those of any other try are boundary events', () => {
    const { nodes } = processOf({ steps: [block({ 'on-message': on('stop', []), 'on-timeout': reminder })] });
    const handler = nodes.get('remind-steps');
    assert.deepEqual(handler?.kind === 'subProcess' && [handler.parentId, handler.variant], [
      'block',
      { kind: 'event', startEventId: 'remind', isExclusive: true },
    ]);
    assert.equal(
      processOf({ steps: [block({ 'on-timeout': reminder })] }).nodes.get('remind')?.kind,
      'boundaryEvent',
    );
  });

  test('the flow goes on after an interrupting handler', () => {
    const instance = started({ steps: [block({ 'on-message': on('stop', []) }), call('after')] });
    assert.deepEqual(callsOf(instance.deliver('stop')), ['work', 'after']);
  });

  test('its on-error catches the error of a continuing handler', () => {
    const handlers = {
      'on-message': beside('note', [{ fail: 'BAD' }]),
      'on-error': { code: 'BAD', steps: [call('tidy')] },
    };
    assert.equal(
      started({ steps: [block(handlers)] })
        .deliver('note')
        .answer('tidy').status,
      'completed',
    );
  });

  test('a continuing handler can rethrow the error of the on-error around it', () => {
    const inner = block({ 'on-message': beside('note', ['rethrow']) });
    const instance = started({ steps: [{ try: [{ fail: 'BAD' }], 'on-error': { steps: [inner] } }] });
    assert.match(instance.deliver('note').snapshot.failure?.message ?? '', /BAD/);
  });

  test('only an interrupting handler can leave the loop around it', () => {
    const looped = (handler: object) => ({
      steps: [{ repeat: { 'at-most': 3 }, steps: [block({ 'on-message': handler })] }],
    });
    assert.equal(started(looped(on('stop', ['break']))).deliver('stop').status, 'completed');
    assert.deepEqual(codesOf(looped(beside('stop', ['break']))), ['SUTRA.FLOWS.LOOP_MISSING']);
  });

  test('the handlers of two blocks race, unless the variable is shared', () => {
    const flow = {
      steps: [block({ 'on-message': beside('a', [set('one', { n: 1 })]) })],
      'on-message': beside('b', [set('two', { n: 2 })]),
    };
    assert.deepEqual(codesOf(flow), ['SUTRA.FLOWS.VARIABLE_RACE']);
    assert.deepEqual(codesOf({ ...flow, variables: { n: { shared: true } } }), []);
  });

  test('BPMN in which a handler would run at other times is not converted', () => {
    const { text } = flowToBpmn(fileOf({ steps: [block({ 'on-message': beside('note', []) })] }));
    const { flows, findings } = bpmnToFlows(file(text?.replace(/<q:exclusive ?\/>/, ''), 'p.bpmn'));
    assert.deepEqual(flows, []);
    assert.match(findings[0]?.message ?? '', /may overlap.*give it q:exclusive/);
  });
});

test('a flow sets a variable before its first wait, its handler adds to it, and lint has nothing to say', () => {
  const flow = `
steps:
  - start: carts
    variable: cart
    alias: { cartId: { expression: =cart.id, unique: true } }
  - set: { total: 0 }
  - wait: checkouts
    variable: checkout
    alias: { cartId: =checkout.cartId }
  - call: order
    input: { total: =total }
on-message:
  channel: items
  variable: item
  alias: { cartId: =item.cartId }
  continue: true
  steps:
    - set: { total: =total + item.price }
    - reply: '={total: total}'
`;
  const channels = ['carts', 'checkouts', 'items'].map(
    (name) => `{ name: ${name}, transport: http, bind: POST /${name} }`,
  );
  assert.deepEqual(lint({ 'flows/p.yaml': flow, channels }), []);
});
