/** What `compensate` undoes in a flow, and what lint says when that is nothing. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import fc from 'fast-check';
import { compileBpmn, type BpmnResult } from '../../../../definitions/package/compile/compile-bpmn.ts';
import { compileFlow } from '../../../../definitions/package/compile/compile-flow.ts';
import { bpmnToFlows, flowToBpmn } from '../../../../definitions/package/compile/convert.ts';
import { lintFile } from '../../../../definitions/package/report/file.ts';
import { Instance } from '../../../engine/core/instance.ts';

type File = ReturnType<typeof file>;
type Steps = readonly unknown[];

const file = (text: string | null, path = 'flows/saga.yaml') => ({
  path,
  content: new TextEncoder().encode(text ?? ''),
});
const flowOf = (steps: Steps) => file(JSON.stringify({ steps }));

/** A step that sends `+name`, and `-name` when it is undone. */
function work(name: string, suffix = '""') {
  const send = (id: string, sign: string) => ({ send: 'log', id, body: `="${sign}${name}" + ${suffix}` });
  return { ...send(name, '+'), compensate: [send(`undo-${name}`, '-')] };
}
const all = { compensate: 'all' };
const fail = { fail: 'BROKEN' };
const saga = (steps: Steps, handler: Steps = [all], more = {}) => ({
  try: steps,
  'on-error': { steps: handler },
  ...more,
});
const pause = (id: string) => ({ wait: { timer: 'PT1H' }, id });

/** Runs until nothing waits, firing the earliest timer first. */
function run({ processes: [process], findings }: BpmnResult) {
  assert.deepEqual(findings, []);
  assert.ok(process);
  const instance = new Instance(process).start();
  while (instance.status === 'running') {
    const [next] = instance.allWaits
      .filter((wait) => wait.kind === 'timer')
      .toSorted((one, other) => one.dueAtMs - other.dueAtMs);
    assert.ok(next);
    instance.nowMs = next.dueAtMs;
    instance.mustAdvance({ kind: 'timer', waitId: next.id });
  }
  assert.equal(instance.status, 'completed');
  return instance.sends.map(({ body }) => (typeof body === 'string' ? body : ''));
}

const compensationCodes = (source: File) =>
  lintFile(source)?.flatMap(({ code }) => (code.includes('COMPENSATION') ? [code] : []));

const overItems = (steps: Steps, more = {}) => ({ 'for-each': 'x', in: '=["1", "2", "3"]', steps, ...more });
const failAtThree = { choose: [{ when: '=x = "3"', steps: [fail] }] };

describe('compensate undoes', () => {
  for (const [name, steps, expected] of [
    ['the finished steps of the try, last first', [saga([work('a'), work('b'), fail])], '+a +b -b -a'],
    ['the steps before the try too', [work('a'), saga([work('b'), fail])], '+a +b -b -a'],
    [
      'only its try, when it names that',
      [work('a'), saga([work('b'), fail], [{ compensate: 'try' }])],
      '+a +b -b',
    ],
    [
      'one named step, and the rest later',
      [saga([work('a'), work('b'), fail], [{ compensate: 'a' }, all, { ...all, id: 'again' }])],
      '+a +b -a -b',
    ],
    ['a named step outside its block', [work('a'), overItems([pause('p'), { compensate: 'a' }])], '+a -a'],
    ['steps of nested blocks', [saga([work('a'), { id: 'in', try: [work('b'), fail] }])], '+a +b -b -a'],
    [
      'steps of an inner try whose error was handled',
      [saga([saga([work('a'), fail], [], { id: 'in' }), work('b'), { fail: 'LATER' }])],
      '+a +b -b -a',
    ],
    [
      'the inside of an unfinished try that has its own compensate',
      [saga([{ id: 'in', try: [work('a'), fail], compensate: [{ send: 'log', body: '="whole"' }] }])],
      '+a -a',
    ],
    [
      'a finished try by its own compensate alone',
      [saga([{ id: 'in', try: [work('a')], compensate: [{ send: 'log', body: '="whole"' }] }, fail])],
      '+a whole',
    ],
    [
      'each run of an interrupted loop, with its item',
      [saga([overItems([work('a', 'x'), failAtThree], { 'one-by-one': true })])],
      '+a1 +a2 +a3 -a3 -a2 -a1',
    ],
    [
      'the runs that until has ended',
      [overItems([work('a', 'x'), pause('p')], { until: '=true' }), all],
      '+a1 +a2 +a3 -a3 -a2 -a1',
    ],
    [
      'both branches of a race',
      [
        {
          parallel: {
            any: [
              [work('a'), pause('p')],
              [work('b'), pause('q'), pause('r')],
            ],
          },
        },
        all,
      ],
      '+a +b -b -a',
    ],
    [
      'a step that a parallel branch interrupts in the turn in which it finishes',
      [saga([{ parallel: [[work('a')], [{ set: { n: 1 } }, { set: { m: 1 } }, fail]] }])],
      '+a -a',
    ],
    [
      'after a timeout',
      [{ try: [work('a'), pause('p')], 'on-timeout': { after: 'PT1M', steps: [all] } }],
      '+a -a',
    ],
    [
      'what a running try has finished, from a handler that continues',
      [
        {
          try: [work('a'), pause('p'), work('b')],
          'on-timeout': { after: 'PT1M', continue: true, steps: [all] },
        },
      ],
      '+a -a +b',
    ],
    [
      'nothing of a try that runs in a parallel branch',
      [
        {
          parallel: [
            [saga([work('a'), pause('p'), fail])],
            [{ id: 'other', try: [work('b'), pause('q'), pause('r')] }],
          ],
        },
      ],
      '+a +b -a',
    ],
    [
      'the remaining steps after an undo step has failed',
      [
        saga(
          [work('a'), { ...work('b'), compensate: [{ fail: 'NO_REFUND' }] }, work('c'), fail],
          [saga([all], [{ ...all, id: 'rest' }], { id: 'guard' })],
        ),
      ],
      '+a +b +c -c -a',
    ],
  ] as const) {
    test(name, () => {
      const source = flowOf(steps);
      assert.equal(run(compileFlow(source)).join(' '), expected);
      assert.deepEqual(compensationCodes(source), []);
      const bpmn = file(flowToBpmn(source).text, 'saga.bpmn');
      assert.equal(run(compileBpmn(bpmn)).join(' '), expected, 'as BPMN');
    });
  }
});

describe('the runs of a long loop, whose records are in chunks, are undone once each and in reverse', () => {
  const numbers = Array.from({ length: 50 }, (_, index) => index + 1);
  const long = (steps: Steps) =>
    overItems(steps, { in: '=for n in 1..50 return string(n)', 'one-by-one': true });
  const at = (n: number, step) => ({ choose: [{ when: `=x = "${n}"`, steps: [step] }], id: `at-${n}` });
  const [done, undone] = [numbers.map((n) => `+a${n}`), numbers.map((n) => `-a${n}`).reverse()];
  const a = work('a', 'x');
  const undoneSlowly = (...more: Steps) => ({ ...a, compensate: [...a.compensate, pause('q'), ...more] });

  for (const [name, steps] of [
    ['after its end', [long([undoneSlowly(), pause('p')]), all]],
    ['after an error inside it', [saga([long([undoneSlowly(), pause('p'), at(50, fail)])])]],
    ['by the name of their step', [long([a, pause('p')]), { compensate: 'a' }]],
    [
      'by two throw events, if the first is interrupted',
      [
        saga(
          [long([undoneSlowly(at(45, fail))]), { fail: 'LATER' }],
          [saga([all], [{ ...all, id: 'rest' }], { id: 'guard' })],
        ),
      ],
    ],
  ] as const)
    test(name, () => assert.deepEqual(run(compileFlow(flowOf(steps))), [...done, ...undone]));

  /** Lets the time run out during the last call. */
  function interrupted(busyUntilMs: number | null) {
    const charge = { call: 'charge', output: 'payment', compensate: [{ send: 'refund', body: '=payment' }] };
    const steps = [{ try: [long([charge])], 'on-timeout': { after: 'PT1M', steps: [all] } }];
    const [process] = compileFlow(flowOf(steps)).processes;
    const requestOf = () => ({ busyUntilMs, isInDoubt: true });
    const instance = new Instance(process, { requestOf }).start();
    for (const n of numbers.slice(0, -1)) instance.answer('call-charge', n);
    const last = instance.wait('call', 'call-charge');
    const timeout = instance.allWaits.find(({ kind, purpose }) => kind === 'timer' && purpose === 'event');
    instance.fire(timeout.elementId);
    assert.deepEqual(instance.ofKind('send'), []);
    return { instance, last };
  }

  for (const [name, busyUntilMs] of [
    ['is still under way', 9e12],
    ['has an unknown outcome', null],
  ] as const)
    test(`only after the result of an interrupted call that ${name}`, () => {
      const { instance, last } = interrupted(busyUntilMs);
      instance.send(last.channel, 50, { key: last.idempotencyKey });
      assert.deepEqual(
        instance.ofKind('send').map(({ body }) => body),
        numbers.toReversed(),
      );
    });
});

test('each run of a loop is undone with the answer that it got', () => {
  const charge = { call: 'charge', output: 'payment', compensate: [{ send: 'refund', body: '=payment' }] };
  const source = flowOf([saga([overItems([charge]), fail])]);
  const bpmn = file(flowToBpmn(source).text, 'saga.bpmn');
  const again = file(bpmnToFlows(bpmn).flows[0].text);
  for (const { processes } of [compileFlow(source), compileBpmn(bpmn), compileFlow(again)]) {
    const instance = new Instance(processes[0]).start();
    for (const payment of ['P1', 'P2', 'P3']) instance.answer('call-charge', payment);
    assert.deepEqual(
      instance.ofKind('send').map(({ body }) => body),
      ['P3', 'P2', 'P1'],
    );
  }
});

/** Shapes of steps; `named` gives them ids. */
type Shape = readonly [kind: string, first?: readonly Shape[], second?: readonly Shape[]];
const { shapes } = fc.letrec<{ shapes: Shape[]; shape: Shape }>((tie) => ({
  shapes: fc.array(tie('shape'), { minLength: 1, maxLength: 3 }),
  shape: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom<Shape>(['work'], ['work'], ['work'], ['pause'], ['fail'], ['all']),
    fc.tuple(
      fc.constantFrom('try', 'caught', 'timed', 'each', 'turns', 'repeat', 'all-of', 'any-of'),
      tie('shapes'),
      tie('shapes'),
    ),
  ),
}));

function named(list: readonly Shape[], next: () => string): Steps {
  return list.map(([kind, first = [], second = []]) => {
    const id = next();
    const [one, other] = [named(first, next), named(second, next)];
    return {
      work: work(id),
      pause: pause(id),
      fail: { id, choose: [{ when: '=true', steps: [{ ...fail, id: `${id}f` }] }] },
      all: { ...all, id },
      try: { id, try: one },
      caught: saga(one, other, { id }),
      timed: { id, try: one, 'on-timeout': { after: 'PT1M', steps: other } },
      each: overItems(one, { id }),
      turns: overItems(one, { id, 'one-by-one': true }),
      repeat: { id, repeat: { 'at-most': 2 }, steps: one },
      'all-of': { id, parallel: [one, other] },
      'any-of': { id, parallel: { any: [one, other] } },
    }[kind];
  });
}

test('whatever interrupts a saga, each step that ran is undone once', () => {
  fc.assert(
    fc.property(shapes, (list) => {
      let count = 0;
      const log = run(compileFlow(flowOf([saga([...named(list, () => `s${++count}`), fail])])));
      const of = (sign: string) =>
        log
          .flatMap((entry) => (entry.startsWith(sign) ? [entry.slice(1)] : []))
          .toSorted((one, other) => one.localeCompare(other));
      // An undo that has started is not repeated, so a parallel branch can cut one short.
      if (!JSON.stringify(list).includes('"all"')) assert.deepEqual(of('-'), of('+'));
      const timesOf = (entry: string) => log.filter((each) => each === entry).length;
      for (const name of of('-')) assert.ok(timesOf(`-${name}`) <= timesOf(`+${name}`));
    }),
    { numRuns: 150, seed: 27 },
  );
});

describe('lint reports', () => {
  const empty = 'SUTRA.LINT.COMPENSATION_EMPTY';
  for (const [name, steps, code] of [
    ['compensate in a flow that has nothing to undo', [saga([{ call: 'a' }])], empty],
    ['compensate before the work', [all, work('a')], empty],
    [
      'compensate in another case of a choose',
      [{ choose: [{ when: '=x', steps: [work('a')] }, { else: [all] }] }],
      empty,
    ],
    ['compensate in a block whose work is outside', [work('a'), { try: [all] }], empty],
    [
      'a handler for the only step that it could undo',
      [saga([{ call: 'a', compensate: [{ call: 'b' }] }])],
      empty,
    ],
    ['undo steps that nothing asks for', [work('a')], 'SUTRA.LINT.COMPENSATION_NEVER_RUNS'],
  ] as const) {
    test(name, () => {
      assert.deepEqual(compensationCodes(flowOf(steps)), [code]);
    });
  }
});

describe('BPMN without q:compensate', () => {
  const { text } = flowToBpmn(flowOf([saga([work('a'), fail])]));
  const plain = file(text?.replaceAll(/<q:compensate[^>]*>/g, '') ?? '', 'saga.bpmn');

  test('does not compensate an interrupted sub-process, and lint says so', () => {
    assert.deepEqual(run(compileBpmn(plain)), ['+a']);
    assert.match(lintFile(plain)?.[0]?.message ?? '', /undoes nothing.*event sub-process/);
  });

  test('is converted to a flow with a warning about the difference', () => {
    const isWarned = (source: File) =>
      bpmnToFlows(source).findings.some(({ message }) => /also undoes/.test(message));
    assert.deepEqual([isWarned(plain), isWarned(file(text, 'saga.bpmn'))], [true, false]);
  });
});

test('compensate on a step that contains others is refused, with the place where it belongs', () => {
  const { findings } = compileFlow(flowOf([overItems([{ call: 'a' }], { compensate: [{ call: 'b' }] })]));
  assert.match(findings[0]?.message ?? '', /^for-each cannot have compensate; write it on a single step/);
});
