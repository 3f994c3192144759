/** Timers with a computed date follow their variables. F1 to F4: `engine/core/timers/follow-variables.ts`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { rulesOf } from '../../../definitions/model/rules.ts';
import { end, eventSubProcess, start, startOn, userTask } from '../../support/model-builder.ts';
import { timerDate } from '../../support/model-parts.ts';
import { processModel } from '../../support/process-model.ts';
import { Instance, START_MS } from './instance.ts';
import { migrated } from './migration.ts';
import { betweenPackages, modelOf } from './package-migration.ts';

const DAY_MS = 86_400_000;
const day = (count: number): string => new Date(START_MS + count * DAY_MS).toISOString();

function packageOf(flow: string, more: Record<string, string> = {}): ReturnType<typeof modelOf> {
  return modelOf({
    'package.yaml': 'labels: { tenant: acme, module: hire, version: "1" }',
    'channels.yaml': 'channels: [{ name: work, transport: pull }]',
    'flows/order.yaml': flow,
    ...more,
  });
}

function instanceOf(flow: string, more: Record<string, string> = {}): Instance {
  const model = packageOf(flow, more);
  return betweenPackages(model, model);
}

/** Lists the due times of the instance's timers, in days from the start. */
function dueDays({ allWaits }: Instance): readonly number[] {
  const timers = allWaits.filter((wait) => wait.kind === 'timer');
  return timers.map(({ dueAtMs }) => (dueAtMs - START_MS) / DAY_MS).sort((one, other) => one - other);
}

const WAITS = 'steps: [{ id: due, wait: { timer: { at: =until } } }]';

/** Its event sub-process counts the firings, and its user task keeps it running. */
const continuing: ProcessDefinition = processModel(
  'p',
  [
    start('s'),
    userTask('work'),
    end('e'),
    eventSubProcess('fees', startOn('fee', timerDate('until'), 'non-interrupting'), [end('paid')]),
  ],
  ['s -> work -> e', 'fee -> paid'],
);

test('F2: a moved timer has a new row, and a turn for its old time is refused', () => {
  const instance = instanceOf(WAITS).start({ variables: { until: day(1) } });
  const { id: oldId } = instance.wait('timer', 'due');
  instance.set({ until: day(3) });
  assert.deepEqual(dueDays(instance), [3]);
  assert.deepEqual(instance.ofKind('timerCleared'), [{ kind: 'timerCleared', waitId: oldId }]);
  assert.deepEqual(instance.history('timerMoved'), ['due']);
  assert.equal(instance.refusalOf({ kind: 'timer', waitId: oldId }), 'SUTRA.CORE.WAIT_GONE');
  assert.equal(instance.fire('due').status, 'completed');
});

test('after an operator has fired a timer early, it is due for any date that is still to come', () => {
  const instance = new Instance(continuing).start({ variables: { until: day(9) } });
  instance.mustAdvance({ kind: 'fireTimer', waitId: instance.wait('timer', 'fee').id });
  assert.deepEqual(dueDays(instance.set({ other: 1 })), []);
  assert.deepEqual(dueDays(instance.set({ until: day(3) })), [3]);
});

test('another variable, an equal value and an equal instant move nothing', () => {
  const instance = instanceOf(WAITS).start({ variables: { until: day(1) } });
  const wait = instance.wait('timer', 'due');
  instance.set({ other: 1 }).set({ until: day(1) });
  instance.set({ until: '2026-01-02T01:00:00+01:00' });
  assert.deepEqual([instance.wait('timer', 'due'), instance.history('timerMoved')], [wait, []]);
});

test('now() stays at the time when the timer began', () => {
  const instance = instanceOf('steps: [{ id: due, wait: { timer: { at: =now() + duration(grace) } } }]');
  instance.start({ variables: { grace: 'P5D' } });
  for (const days of [7, 9]) {
    instance.nowMs += DAY_MS;
    assert.deepEqual(dueDays(instance.set({ grace: `P${days}D` })), [days]);
  }
});

test('a duration, and a date in the file of another engine, are computed once', () => {
  const after = instanceOf('steps: [{ wait: { timer: { after: =grace } } }]');
  assert.deepEqual(dueDays(after.start({ variables: { grace: 'P1D' } }).set({ grace: 'P2D' })), [1]);
  const foreign = new Instance({ ...continuing, rules: rulesOf(['camunda8']) });
  assert.deepEqual(dueDays(foreign.start({ variables: { until: day(1) } }).set({ until: day(2) })), [1]);
  assert.deepEqual(dueDays(foreign.fire('fee').set({ until: day(3) })), []);
});

test('F4: null fails the instance until the variable is repaired', () => {
  const instance = instanceOf(WAITS).start({ variables: { until: day(1) } });
  instance.set({ until: null });
  assert.deepEqual([instance.failureCode, dueDays(instance)], ['SUTRA.CORE.TIMER_VALUE_INVALID', []]);
  assert.equal(instance.retry().failureCode, 'SUTRA.CORE.TIMER_VALUE_INVALID');
  instance.set({ until: day(2) }).retry();
  assert.deepEqual([instance.status, dueDays(instance)], ['running', [2]]);
});

test('F1: a value that lasts only within a turn does no harm', () => {
  const steps =
    '[{ id: ask, call: work }, { set: { until: =null } }, { id: again, set: { until: =later } }, { call: work }]';
  const instance = instanceOf(`steps: [{ try: ${steps}, on-timeout: { at: =until, steps: [] } }]`);
  instance.start({ variables: { until: day(1), later: day(4) } }).answer('ask');
  assert.deepEqual([instance.status, dueDays(instance)], ['running', [4]]);
});

test('the deadline around a failed step moves, and stays its deadline', () => {
  const instance = instanceOf(
    'steps: [{ try: [{ set: { x: =1 / zero } }, { call: work }], on-timeout: { id: late, at: =until, steps: [] } }]',
  );
  instance.start({ variables: { until: day(1), zero: 0 } }).set({ until: day(2) });
  assert.deepEqual([instance.status, dueDays(instance)], ['failed', [2]]);
  assert.deepEqual(instance.snapshot.deadlineIds, [instance.wait('timer', 'late').id]);
  assert.equal(instance.fire('late').status, 'completed');
});

test('F3: a handler that moves the date is run for each day that has passed', () => {
  const next = `{ set: { fees: =fees + 1, until: '=date and time(until) + @"P1D"' } }`;
  const instance = instanceOf(
    `steps: [{ try: [{ call: work }], on-timeout: { id: fee, at: =until, continue: true, steps: [${next}] } }]`,
  );
  instance.start({ variables: { until: day(1), fees: 0 } });
  instance.nowMs += 10 * DAY_MS;
  instance.fire('fee').fire('fee').fire('fee');
  assert.deepEqual([instance.variables['fees'], dueDays(instance)], [3, [4]]);
});

test('the timers in the stored parts of a wide loop follow an outer variable, and each its own item', () => {
  const instance = instanceOf(
    'steps: [{ for-each: own, in: =dates, steps: [{ id: due, wait: { timer: { at: "=max(own, until)" } } }] }]',
  );
  instance.start({ variables: { until: day(0), dates: [day(1), day(2), day(5)] } });
  assert.equal(instance.snapshot.parts?.length, 3);
  assert.deepEqual(dueDays(instance.set({ until: day(3) })), [3, 3, 5]);
  assert.deepEqual(dueDays(instance.set({ own: day(7) }, 'due')), [3, 5, 7]);
  assert.deepEqual(dueDays(instance.set({ own: day(9) })), [3, 5, 7]);
});

test('the timer of a called flow follows the variables of that flow only', () => {
  const instance = instanceOf('steps: [{ flow: inner, input: { until: =until } }]', {
    'flows/inner.yaml': WAITS,
  });
  instance.start({ variables: { until: day(1) } });
  assert.deepEqual(dueDays(instance.set({ until: day(2) })), [1]);
  assert.deepEqual(dueDays(instance.set({ until: day(3) }, 'due')), [3]);
});

test('a migrated timer keeps its time, and follows its new expression from the next change', () => {
  const instance = betweenPackages(packageOf(WAITS), packageOf(WAITS.replace('=until', '=extended')));
  migrated(instance.start({ variables: { until: day(1), extended: day(2) } }));
  assert.deepEqual(dueDays(instance.set({ until: day(3) })), [1]);
  assert.deepEqual(dueDays(instance.set({ extended: day(4) })), [4]);
});

test('a timer that has fired still knows its last firing after a migration', () => {
  const flow = (id: string): string =>
    `steps: [{ try: [{ call: work }], on-timeout: { id: ${id}, at: =until, continue: true, steps: [] } }]`;
  const instance = betweenPackages(packageOf(flow('fee')), packageOf(flow('charge')));
  migrated(instance.start({ variables: { until: day(2) } }).fire('fee'), { fee: 'charge' });
  assert.deepEqual(dueDays(instance.set({ until: day(1) })), []);
  assert.deepEqual(dueDays(instance.set({ until: day(3) })), [3]);
  assert.equal(instance.fire('charge').answer('call-work').status, 'completed');
});

test('an instance whose timer has failed can be cancelled, or moved past the timer', () => {
  const failed = (): Instance => {
    const instance = instanceOf(
      'steps: [{ id: due, wait: { timer: { at: =until } } }, { id: next, call: work }]',
    );
    return instance.start({ variables: { until: day(1) } }).set({ until: null });
  };
  assert.equal(failed().cancel().status, 'terminated');
  const instance = failed();
  instance.mustAdvance({ kind: 'move', moves: [{ from: 'due', tokenId: null, to: 'next' }], variables: {} });
  assert.deepEqual([instance.status, instance.active], ['running', ['next']]);
});

function moved(instance: Instance, elementId: string, days: number): Instance {
  const waitId = instance.wait('timer', elementId).id;
  return instance.mustAdvance({ kind: 'setTimer', waitId, dueAtMs: START_MS + days * DAY_MS });
}

test('the time that an operator sets holds until a variable of the timer changes', () => {
  const instance = moved(instanceOf(WAITS).start({ variables: { until: day(1) } }), 'due', 5);
  assert.deepEqual(dueDays(instance.set({ other: 1, until: day(1) })), [5]);
  assert.deepEqual(dueDays(instance.set({ until: day(2) })), [2]);
});

test('a moved firing stands for its value, so the later values still fire', () => {
  const instance = moved(new Instance(continuing).start({ variables: { until: day(1) } }), 'fee', 5);
  assert.deepEqual(dueDays(instance.fire('fee').set({ until: day(2) })), [2]);
});

test('an operator moves one time of a cycle, and the later ones stay', () => {
  const cycle =
    'steps: [{ try: [{ call: work }], on-timeout: { id: nag, every: R/P2D, continue: true, steps: [] } }]';
  const instance = instanceOf(cycle).start();
  assert.deepEqual(dueDays(moved(instance, 'nag', 1).fire('nag')), [4]);
  assert.deepEqual(dueDays(moved(instance, 'nag', 7).fire('nag')), [8]);
});

test('an operator cannot move the timeout of a call', () => {
  const instance = instanceOf('steps: [{ id: ask, call: work, timeout: PT1H }]').start();
  const waitId = instance.wait('timer', 'ask').id;
  assert.equal(instance.refusalOf({ kind: 'setTimer', waitId, dueAtMs: 0 }), 'SUTRA.CORE.TIMER_NOT_MOVABLE');
});

test('a continuing timer is due at its value whenever that is later than the last one that fired', () => {
  const actions = fc.array(fc.oneof(fc.constant('fire'), fc.constant(null), fc.nat(8)), { maxLength: 25 });
  const property = fc.property(actions, (story) => {
    const instance = new Instance(continuing).start({ variables: { until: day(1) } });
    let value: number | null = 1;
    let firedFor = -1;
    const expected = (): number[] => (value !== null && value > firedFor ? [value] : []);
    for (const action of story) {
      if (action !== 'fire') {
        value = action;
        instance.set({ until: value === null ? null : day(value) });
        if (instance.status === 'failed') instance.retry();
      } else if (value !== null && value > firedFor) {
        firedFor = value;
        instance.fire('fee');
      }
      assert.deepEqual(
        [instance.status, dueDays(instance)],
        [value === null ? 'failed' : 'running', expected()],
      );
    }
    if (value !== null) assert.equal(instance.complete('work').status, 'completed');
  });
  fc.assert(property, { seed: 1, numRuns: 200 });
});

test('a new payload moves no timer, because any message replaces it', () => {
  const instance = instanceOf(WAITS.replace('=until', '=payload.until'));
  instance.start({ variables: { payload: { until: day(1) } } }).set({ payload: { other: 1 } });
  assert.deepEqual([dueDays(instance), instance.status], [[1], 'running']);
});
