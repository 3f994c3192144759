/** Where the events of a Camunda 8 process read and write, and which of them catches. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { chain, element } from '../../../definitions/vendors/vendor-file.ts';
import { START_MS } from '../instance.ts';
import {
  ANY_ERROR,
  boundary,
  ERROR,
  ESCALATION,
  eventSubProcess,
  io,
  job,
  loop,
  MESSAGE,
  run,
  script,
  seenBy,
  subProcess,
  timer,
  when,
} from './models.ts';

const BESIDE = { isInterrupting: false };

describe('the variables of an error', () => {
  test('leave a boundary event only through its mappings', () => {
    const status = (extensions) =>
      run(job('n') + boundary('n', ERROR, { extensions }), { status: 'open' }).fail('n', 'BAD', {
        status: 502,
      }).variables;
    assert.deepEqual(status(''), { key: 'k', status: 'open' });
    assert.deepEqual(status(io({}, { why: 'status' })), { key: 'k', status: 'open', why: 502 });
  });

  test('reach the process from an event sub-process, and are dropped if nothing catches the error', () => {
    assert.equal(run(job('n') + eventSubProcess('e', ERROR)).fail('n', 'BAD', { x: 1 }).variables.x, 1);
    const uncaught = run(job('n')).fail('n', 'BAD', { x: 1 });
    assert.deepEqual([uncaught.status, uncaught.variables], ['failed', { key: 'k' }]);
  });
});

describe('an event sub-process', () => {
  test('maps its inputs before the payload is written, and its outputs see both', () => {
    const extensions = io({ text: 'null', before: 'other' }, { last: 'text' });
    const instance = run(job('n') + eventSubProcess('e', MESSAGE, { ...BESIDE, extensions }));
    instance.deliver('es', { text: 'a', other: 1 });
    assert.deepEqual(seenBy(instance, 'eJob'), { key: 'k', text: 'a', before: null, other: 1 });
    instance.deliver('es', { text: 'b' }).answer('eJob');
    assert.deepEqual(instance.variables, { key: 'k', other: 1, last: 'a' });
  });

  test('keeps its payload and its inputs for the retry of a mapping', () => {
    const extensions = io({ text: 'assert(null, x = 1)' }, { last: 'assert(text, x = 2)' });
    const instance = run(job('n') + eventSubProcess('e', MESSAGE, { ...BESIDE, extensions }));
    instance.deliver('es', { text: 'a' }).set({ x: 1 }).retry().answer('eJob');
    assert.equal(instance.status, 'failed');
    assert.deepEqual(instance.set({ x: 2 }).retry().variables, { key: 'k', x: 2, last: 'a' });
  });

  test('catches from a sibling, unless that has interrupted the scope', () => {
    const thrown = (options) =>
      run(job('n') + eventSubProcess('e', MESSAGE, options) + eventSubProcess('g', ERROR))
        .deliver('es')
        .fail('eJob', 'BAD');
    assert.deepEqual(thrown(BESIDE).active, ['gJob']);
    assert.equal(thrown({}).failureCode, 'SUTRA.BPMN_ERROR.UNCAUGHT');
  });

  test('that catches all errors gives way to a boundary event that names the code', () => {
    const model =
      subProcess('n', 'a', job('a') + eventSubProcess('e', ANY_ERROR), io({ x: '1' })) + boundary('n', ERROR);
    assert.deepEqual(run(model).fail('a', 'BAD').active, ['caught']);
    assert.deepEqual(run(model).fail('a', 'OTHER').active, ['eJob']);
  });

  test('that has interrupted a sub-process reaches its boundary event with an escalation, but not with an error', () => {
    const thrown = (definition) => {
      const more = element('endEvent', 'z', '', '', definition) + chain('eJob', 'z');
      const inside = job('a') + eventSubProcess('e', MESSAGE, { more });
      return run(subProcess('n', 'a', inside) + boundary('n', definition))
        .deliver('es')
        .answer('eJob');
    };
    assert.deepEqual(thrown(ESCALATION).active, ['caught']);
    assert.equal(thrown(ERROR).failureCode, 'SUTRA.BPMN_ERROR.UNCAUGHT');
  });
});

describe('a boundary event', () => {
  const inputs = io({ limit: '"PT1S"', key: '"inner"' });
  const dueIn = (instance) => instance.wait('timer', 'b').dueAtMs - START_MS;

  test('reads its time from the inputs of a task or sub-process, but not from those of a loop', () => {
    const given = { limit: 'PT1M', items: [1] };
    const event = boundary('n', timer('limit'));
    assert.equal(dueIn(run(job('n', inputs) + event, given)), 1_000);
    assert.equal(dueIn(run(subProcess('n', 'a', job('a'), inputs) + event, given)), 1_000);
    assert.equal(dueIn(run(job('n', inputs, loop()) + event, given)), 60_000);
  });

  test('reads its correlation key outside the activity', () => {
    const { aliases } = run(job('n', inputs) + boundary('n', MESSAGE)).wait('message', 'b');
    assert.deepEqual(aliases, [{ name: 'm', value: 'k' }]);
  });

  test('waits once after its activity was retried, and sends no job before its time is valid', () => {
    const instance = run(job('n', io({ limit: 'given' })) + boundary('n', timer('limit')));
    assert.deepEqual([instance.status, instance.sends], ['failed', []]);
    const armed = instance.set({ given: 'PT1S' }).retry().wait('timer', 'b');
    instance.fail('n', 'OTHER').retry();
    assert.deepEqual([instance.waits, instance.wait('timer', 'b')], [['call:n', 'timer:b'], armed]);
  });
});

describe('a conditional event', () => {
  const jobs = (instance, id) => instance.active.filter((each) => each === id).length;

  test('fires once for each request that gives its variables new values', () => {
    const instance = run(job('n') + boundary('n', when('x > 10 or y > 10'), BESIDE), { x: 11, y: 0 });
    const counts = [{ x: 12, y: 12 }, { x: 12 }, { other: 1 }, { y: 13 }, { x: 0, y: 0 }].map((variables) =>
      jobs(instance.set(variables), 'caught'),
    );
    assert.deepEqual(counts, [2, 2, 2, 3, 3]);
  });

  test('sees a value that the next element overwrites, before that element begins', () => {
    const model = script('n', '11', 'x') + script('o', '0', 'x') + job('a') + chain('n', 'o', 'a');
    const instance = run(model + eventSubProcess('e', when('x > 10')), { x: 0 });
    assert.deepEqual([instance.active, instance.variables.x], [['eJob'], 11]);
  });

  test("fires for its activity's inputs, and not for that activity's result", () => {
    const event = boundary('n', when('x > 10'));
    assert.deepEqual(run(job('n', io({ x: '11' })) + event, { x: 0 }).active, ['caught']);
    for (const extensions of ['', io({ y: '1' }), io({}, { x: 'x' })])
      assert.equal(run(job('n', extensions) + event, { x: 0 }).answer('n', { x: 11 }).status, 'completed');
  });

  test('fires once when an input or a start event sets its variable', () => {
    assert.equal(jobs(run(job('n', io({ x: '11' })) + boundary('n', when('x > 10'), BESIDE)), 'caught'), 1);
    assert.equal(jobs(run(job('n') + eventSubProcess('e', when('x > 10'), BESIDE), { x: 11 }), 'eJob'), 1);
  });

  test('of an outer scope goes first, and does not see the variables of another scope', () => {
    const inside = job('a') + eventSubProcess('e', when('x > 10'), BESIDE);
    const instance = run(subProcess('n', 'a', inside) + boundary('n', when('x > 10')), { x: 0 }).set({
      x: 11,
    });
    assert.deepEqual([instance.active, instance.history('conditionMet')], [['caught'], ['b']]);
    const local = run(subProcess('n', 'a', inside, io({ x: '0' })) + eventSubProcess('g', when('x > 10')), {
      x: 0,
    });
    assert.deepEqual(local.set({ x: 11 }, 'a').active, ['a', 'eJob']);
  });

  test('follows its filter, and is false if it gives no boolean', () => {
    const updated = run(job('n') + boundary('n', when('x > 10', 'variableEvents="update"')));
    assert.deepEqual(updated.set({ x: 11 }).active, ['n']);
    assert.deepEqual(updated.set({ x: 12 }).active, ['caught']);
    assert.equal(run(job('n') + boundary('n', when('x')), { x: 'text' }).status, 'running');
  });

  test('does not fire again for a retry', () => {
    const instance = run(job('n') + eventSubProcess('e', when('x > 10'), BESIDE), { x: 11 });
    assert.equal(jobs(instance.fail('n', 'OTHER').retry(), 'eJob'), 1);
  });
});
