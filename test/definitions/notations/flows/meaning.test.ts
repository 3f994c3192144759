/** A flow does what the same lines do in a program, also as BPMN and after the way back. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { compileBpmn } from '../../../../definitions/package/compile/compile-bpmn.ts';
import { compileFlow } from '../../../../definitions/package/compile/compile-flow.ts';
import { bpmnToFlows, flowToBpmn } from '../../../../definitions/package/compile/convert.ts';
import { lintFile } from '../../../../definitions/package/report/file.ts';
import { Instance } from '../../../engine/core/instance.ts';
import { call, each, file, flowFile, log, oneByOne, set, undone, when } from './program-steps.ts';

function compiled(result) {
  assert.deepEqual(result.findings, []);
  return result.processes[0];
}

/** The flow's process, that of its BPMN, and that of the flow which is read back from the BPMN. */
function forms(source) {
  const bpmn = file(flowToBpmn(source).text, 'bpmn/p.bpmn');
  const { flows, findings } = bpmnToFlows(bpmn);
  assert.deepEqual(
    findings.filter(({ message }) => !/other ids|is not kept/.test(message)),
    [],
  );
  return [compileFlow(source), compileBpmn(bpmn), compileFlow(file(flows[0].text))].map(compiled);
}

/** Answers the newest call first, with its own request, and returns what was logged. */
function run(process, { variables = {}, callable = [] } = {}) {
  const instance = new Instance(process, { callable }).start({ variables });
  while (instance.status === 'running') {
    const wait = instance.allWaits.findLast(({ kind }) => kind !== 'timer') ?? instance.allWaits[0];
    const nth = instance.allWaits.filter((other) => other.elementId === wait.elementId).length - 1;
    if (wait.kind === 'timer') instance.fire(wait.elementId);
    else if (wait.kind === 'user-task') instance.complete(wait.elementId, { field: wait.id }, nth);
    else {
      const { body } = instance.sends.find((send) => send.idempotencyKey === wait.idempotencyKey);
      instance.answer(wait.elementId, body, nth);
    }
  }
  const logged = instance.sends.filter(({ channel }) => channel === 'log').map(({ body }) => body);
  return { logged, instance };
}

function runs(name, steps, expected, options = {}) {
  test(name, () => {
    for (const process of forms(flowFile(steps, options.declared))) {
      const { logged, instance } = run(process, options);
      assert.deepEqual(logged, expected);
      assert.equal(instance.status, options.status ?? 'completed');
    }
  });
}

/** Logs null if the step sees no such variable. */
const logIfSet = (name) => log(`if ${name} = null then null else ${name}`);

const saga = (steps) => ({
  try: [...steps, { fail: 'STOP' }],
  'on-error': { steps: [{ compensate: 'all' }] },
});

describe('each run has its own variables', () => {
  runs(
    'of set and of output',
    [each('x', '[1, 2]', [set({ net: 'x * 10' }), call({ x: 'x' }, 'r'), call(), log('[net, r.x]')])],
    [
      [20, 2],
      [10, 1],
    ],
  );
  runs(
    'one by one, too',
    [oneByOne('x', '[1, 2]', [when('x = 1', [set({ gift: 'true' })]), logIfSet('gift')])],
    [true, null],
  );
  runs(
    'in a loop in a loop',
    [
      each('x', '[1, 2]', [set({ sum: '0' }), each('y', '[1, 2]', [call(), set({ sum: 'sum + x * y' })])], {
        collect: { sums: 'sum', xs: 'x' },
      }),
      log('[sums, xs]'),
    ],
    [
      [
        [3, 6],
        [1, 2],
      ],
    ],
  );
  runs(
    'of a user task',
    [
      each('x', '[1, 2]', [{ 'user-task': 'ask' }, call()], { collect: { fields: 'field' } }),
      log('count(distinct values(fields))'),
    ],
    [2],
  );
  runs(
    'of a handler',
    [
      each(
        'x',
        '["A", "B"]',
        [
          {
            try: [when('x = "A"', [{ fail: 'A' }]), { fail: 'B' }],
            'on-error': { 'code-variable': 'code', steps: [call()] },
          },
        ],
        { collect: { codes: 'code' } },
      ),
      log('codes'),
    ],
    [['A', 'B']],
  );
  runs(
    'that hide a later outer one',
    [
      {
        repeat: { 'at-most': 2 },
        steps: [oneByOne('x', '[1]', [when('false', [set({ n: '1' })]), logIfSet('n')]), set({ n: '7' })],
      },
    ],
    [null, null],
  );
  runs(
    'but an outer one that is still unset stays outer',
    [when('false', [set({ last: '0' })]), oneByOne('x', '[1, 2]', [set({ last: 'x' })]), log('last')],
    [2],
  );
  runs(
    'and so does one that the caller gave',
    [each('x', '[1, 2]', [call(), set({ total: 'total + x' })]), log('total')],
    [13],
    { variables: { total: 10 } },
  );
  runs(
    'but not one that the caller might have given',
    [oneByOne('x', '[1, 2]', [logIfSet('last'), set({ last: 'x' })])],
    [null, null],
  );
  runs('a shared one stays outer', [each('x', '[1, 2]', [call(), set({ last: 'x' })]), log('last')], [1], {
    declared: { last: { shared: true } },
  });
  runs(
    'with at most two open',
    [each('x', '[1, 2, 3]', [log('x'), call(), log('-x')], { 'at-once': 2 })],
    [1, 2, -2, 3, -3, -1],
  );

  runs(
    'also a sensitive one, if it says so',
    [each('x', '[1, 2]', [set({ card: 'x' }), call(), log('card')])],
    [2, 1],
    { declared: { card: { sensitive: true, 'per-run': true } } },
  );

  test('a called flow changes a variable of its caller only by output', () => {
    const inner = compiled(
      compileFlow(
        flowFile([oneByOne('x', '[1, 2]', [set({ found: 'x' }), 'end']), log('"never"')], undefined, 'inner'),
      ),
    );
    const steps = [
      set({ found: '0' }),
      { flow: 'inner' },
      log('found'),
      { flow: 'inner', id: 'again', output: { found: '=found' } },
      log('found'),
    ];
    for (const process of forms(flowFile(steps)))
      assert.deepEqual(run(process, { callable: [inner] }).logged, [0, 1]);
  });
});

describe('end ends the flow', () => {
  const stop = [call(), when('true', [{ end: 'stopped' }])];
  const slow = [{ wait: { timer: 'P1D' } }, log('"slow"')];
  for (const [name, step] of Object.entries({
    'a try': { try: stop },
    'a repeat': { repeat: { until: '=true' }, steps: stop },
    'a for-each': each('x', '[1, 2]', stop),
    'a branch': { parallel: [stop, slow] },
    'a branch that always ends, which the others wait for': { parallel: [[slow[0], 'end'], [call()]] },
    'a race': { parallel: { any: [stop, slow] } },
    'a handler beside its try': {
      try: [{ escalate: 'UP' }, ...slow],
      'on-escalation': { continue: true, steps: stop },
    },
    'undo steps': saga([undone(call(), [log('"too late"')]), undone(call(), stop)]),
  })) {
    runs(`in ${name}`, [step, log('"after"')], []);
  }
  runs('as terminated, if it says so', [{ try: [{ end: null, terminate: true }] }, log('1')], [], {
    status: 'terminated',
  });
  runs(
    'and a branch that fails holds up the join too',
    [
      {
        try: [{ parallel: [[slow[0], { fail: 'NO' }], [call()]] }, log('1')],
        'on-error': { steps: [log('2')] },
      },
    ],
    [2],
  );
});

describe('loops', () => {
  const collect = { collect: { xs: 'x' } };
  runs(
    'next ends a run',
    [each('x', '[1, 2]', [{ try: [when('x = 1', ['next'])] }, log('x')], collect), log('xs')],
    [2, [1, 2]],
  );
  runs(
    'break leaves a one-by-one loop',
    [oneByOne('x', '[1, 2, 3]', [call(), when('x = 2', [{ break: true }]), log('x')], collect), log('xs')],
    [1, [1, 2, null]],
  );
  runs(
    'break leaves only the inner loop, and interrupts its race',
    [
      oneByOne('x', '[1, 2]', [
        {
          repeat: { until: '=false', 'at-most': 1 },
          steps: [
            { parallel: { any: [[call(), { break: 'found' }], [{ wait: { timer: 'P1D' } }]] } },
            log('0'),
          ],
        },
        log('x'),
      ]),
    ],
    [1, 2],
  );
  runs(
    'the steps before a break can be undone',
    [saga([oneByOne('x', '[1, 2, 3]', [undone(call(), [log('x')]), when('x = 2', ['break'])])])],
    [2, 1],
  );
  for (const [limits, expected] of [
    [{ until: '=loopCounter = 3' }, ['SUTRA.REPEAT.AT_MOST']],
    [{ while: '=loopCounter < 4' }, ['SUTRA.REPEAT.AT_MOST']],
    [{ until: '=loopCounter = 2' }, ['done']],
    [{ while: '=loopCounter < 3' }, ['done']],
    [{}, ['done']],
  ] as const)
    runs(
      `two runs at most, with ${JSON.stringify(limits)}`,
      [
        {
          try: [{ repeat: { ...limits, 'at-most': 2 }, steps: [call()] }, log('"done"')],
          'on-error': { 'code-variable': 'code', steps: [log('code')] },
        },
      ],
      expected,
    );
});

describe('a step without output', () => {
  runs('writes nothing', [set({ n: '1' }), call({ n: '100' }), log('n')], [1]);
  runs('unless it merges', [set({ n: '1' }), { ...call({ n: '100' }), merge: true }, log('n')], [100]);
  runs(
    'still shows its answer to throws',
    [
      {
        try: [{ ...call({ bad: 'true' }), throws: [{ code: 'BAD', when: '=bad' }] }],
        'on-error': { steps: [logIfSet('bad')] },
      },
    ],
    [null],
  );
});

describe('undo steps see', () => {
  runs(
    'the values of their step',
    [saga([set({ n: '1' }), undone(call(), [log('n')]), set({ n: '2' })])],
    [1],
  );
  runs(
    'those of their round',
    [
      saga([
        { repeat: { 'at-most': 2 }, steps: [set({ 'a.n': 'loopCounter' }), undone(call(), [log('a.n')])] },
      ]),
    ],
    [2, 1],
  );
  runs(
    'the latest value of what was unset',
    [
      saga([
        oneByOne('x', '[1, 2]', [undone(call(), [log('[late, why]')]), set({ late: 'x' })]),
        set({ why: '"no"' }),
      ]),
    ],
    [
      [2, 'no'],
      [1, 'no'],
    ],
  );
  runs(
    'what other undo steps write',
    [
      set({ back: '0' }),
      saga([each('x', '[1, 2]', [undone(call(), [set({ back: 'back + x' })])])]),
      log('back'),
    ],
    [3],
  );
  runs(
    'all earlier values, if they send all',
    [saga([set({ n: '1' }), undone(call(), [{ send: 'log' }]), set({ n: '2' })])],
    [{ n: 1 }],
  );

  test('only what they read is kept', () => {
    const big = `"${'x'.repeat(50)}"`;
    const loop = each('x', '[1, 2]', [set({ unread: big }), undone(call(), [log('order.id')])]);
    const steps = [
      set({ order: `{id: 7, lines: ${big}}` }),
      loop,
      { wait: { timer: 'P1D' } },
      { compensate: 'all' },
    ];
    const instance = new Instance(forms(flowFile(steps))[0]).start();
    for (const { elementId } of instance.allWaits) instance.answer(elementId);
    const kept = JSON.stringify(instance.snapshot.compensations);
    assert.match(kept, /"order":\{"id":7\}/);
    assert.doesNotMatch(kept, /xxx/);
  });
});

test('lint has nothing to say of the gateway before a branch that always ends', () => {
  assert.deepEqual(lintFile(flowFile([{ parallel: [[call(), 'end'], [call()]] }])), []);
});

describe('a conversion that would change the meaning', () => {
  /** Returns the BPMN of a flow without the extensions that give it the meaning of a flow. */
  function plainBpmnOf(steps) {
    const text = flowToBpmn(flowFile(steps))
      .text.replaceAll(/<bpmn:terminateEventDefinition>.*?<\/bpmn:terminateEventDefinition>/gs, '')
      .replaceAll(/<q:(?:noOutput|onMaximum|compensate snapshot)[^>]*>| scope="run"/g, '');
    return file(text, 'p.bpmn');
  }
  const findingsOf = (steps) =>
    bpmnToFlows(plainBpmnOf(steps)).findings.map(({ severity, message }) => `${severity}: ${message}`);
  for (const [name, steps, expected] of [
    [
      'of an end that leaves only its block',
      [{ try: [when('a', [{ end: 'early' }]), call()] }, call()],
      /^error: "end-early" ends only/,
    ],
    [
      'of an end that leaves only its branch of a race',
      [{ parallel: { any: [[when('a', [{ end: 'early' }]), call()], [call()]] } }, call()],
      /^error: "end-early" ends only/,
    ],
    [
      'of a loop that gives up silently',
      [{ repeat: { until: '=a', 'at-most': 2 }, steps: [call()] }],
      /^error: .*AT_MOST/,
    ],
    ['of runs that share their variables', [each('x', '[1]', [call({}, 'r')])], /^warning: .*own variables/],
    ['of undo steps', [undone(call(), [call()]), { compensate: 'all' }], /^warning: .*as they were/],
  ] as const)
    test(`is reported: ${name}`, () => {
      const found = findingsOf(steps);
      assert.ok(
        found.some((line) => expected.test(line)),
        found.join('\n'),
      );
    });

  test('does not come of a decision in another file', () => {
    const { text } = flowToBpmn(flowFile([{ decide: 'Rule' }, each('x', '[1]', [call({}, 'r')])]));
    assert.equal(bpmnToFlows(file(text, 'p.bpmn')).flows.length, 1);
  });

  test('is avoided where a flow can say it', () => {
    const bpmn = plainBpmnOf([{ try: [call(), { end: 'inner' }] }]);
    const [{ text }] = bpmnToFlows(bpmn).flows;
    assert.match(text, /merge: true/);
    assert.doesNotMatch(text, /inner/);
  });
});
