/** `parallel` with `any`: a branch that finishes cancels the others, and an `end` in it ends the whole flow. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { compileBpmn } from '../../../../definitions/package/compile/compile-bpmn.ts';
import { compileFlow } from '../../../../definitions/package/compile/compile-flow.ts';
import { bpmnToFlows, flowToBpmn } from '../../../../definitions/package/compile/convert.ts';
import { Instance } from '../../../engine/core/instance.ts';

const file = (text, path = 'flows/subscription.yaml') => ({ path, content: new TextEncoder().encode(text) });
const log = (id) => ({ send: 'log', id, body: `="${id}"` });
const pause = (id, timer = 'PT1H') => ({ wait: { timer }, id });
const when = (condition, steps, id = 'which') => ({ id, choose: [{ when: condition, steps }] });

/** The branch races a charge that is due after a day. */
const race = (branch) =>
  file(
    JSON.stringify({
      steps: [
        {
          id: 'race',
          parallel: {
            any: [
              [pause('begin', 'PT1M'), ...branch],
              [pause('month', 'P1D'), log('charge')],
            ],
          },
        },
        log('after'),
      ],
    }),
  );

/** What the process sends, with the earliest timer fired first. */
function run({ processes: [process] }, status = 'completed') {
  const instance = new Instance(process).start();
  while (instance.status === 'running') {
    const [next] = instance.allWaits
      .filter(({ kind }) => kind === 'timer')
      .toSorted((one, other) => one.dueAtMs - other.dueAtMs);
    instance.nowMs = next.dueAtMs;
    instance.mustAdvance({ kind: 'timer', waitId: next.id });
  }
  assert.equal(instance.status, status);
  return instance.sends.map(({ body }) => body).filter((body) => body !== 'told');
}

const ENDS = {
  'the last step': [log('told')],
  'a bare end': ['end'],
  'a named end': [{ end: 'cancelled' }],
  'an end that sends': [{ end: 'cancelled', send: { channel: 'log', body: '="told"' } }],
  'an end that replies': [{ end: 'cancelled', reply: { body: '=1' } }],
  'an end that terminates': [{ end: 'cancelled', terminate: true }],
};

const PLACES = {
  'the branch itself': (end) => end,
  'a case': (end) => [when('=true', end)],
  'an else': (end) => [{ choose: [{ when: '=false', steps: [log('never')] }, { else: end }] }],
  'a case in a case': (end) => [when('=true', [when('=true', end, 'inner')])],
  'an alternative of a wait': (end) => [
    {
      id: 'first',
      wait: [
        { timer: 'PT1H', id: 'soon', steps: end },
        { timer: 'P2D', id: 'late' },
      ],
    },
  ],
  'a try': (end) => [{ id: 'block', try: [pause('inside'), ...end] }],
  'an error handler': (end) => [{ id: 'block', try: [{ fail: 'BROKEN' }], 'on-error': { steps: end } }],
  'a timeout handler': (end) => [
    { id: 'block', try: [pause('slow', 'P2D')], 'on-timeout': { after: 'PT1H', steps: end } },
  ],
  'an escalation handler': (end) => [
    {
      id: 'block',
      try: [{ escalate: 'LARGE' }, pause('slow', 'P2D')],
      'on-escalation': { code: 'LARGE', steps: end },
    },
  ],
  'a for-each': (end) => [{ 'for-each': 'item', in: '=[1, 2]', steps: [pause('inside'), ...end] }],
  'a repeat': (end) => [{ repeat: { until: '=true' }, steps: [pause('inside'), ...end] }],
  'another race': (end) => [
    { id: 'inner', parallel: { any: [[pause('fast'), ...end], [pause('slow', 'P2D')]] } },
  ],
  'a parallel whose other path goes on': (end) => [
    { id: 'both', parallel: [end, [pause('other'), log('other-done')]] },
  ],
  'a parallel whose other path ends later': (end) => [
    { id: 'both', parallel: [end, [pause('other'), log('other-done'), { end: 'other-end' }]] },
  ],
  'a parallel whose paths may both end': (end) => [
    {
      id: 'both',
      parallel: [
        [when('=true', end)],
        [pause('other'), log('other-done'), when('=true', [{ end: 'other-end' }], 'second')],
      ],
    },
  ],
};

function sentAfterLastStep(placeName) {
  if (!placeName.startsWith('a parallel')) return ['after'];
  return placeName.endsWith('goes on') ? ['other-done', 'after'] : ['other-done'];
}

for (const [placeName, place] of Object.entries(PLACES)) {
  describe(`a branch that finishes in ${placeName}`, () => {
    for (const [endName, end] of Object.entries(ENDS)) {
      const flow = race(place(end));
      const expected = endName === 'the last step' ? sentAfterLastStep(placeName) : [];
      const status = endName === 'an end that terminates' ? 'terminated' : 'completed';

      test(`at ${endName} cancels the other branch, also after conversion both ways`, () => {
        const compiled = compileFlow(flow);
        assert.deepEqual(compiled.findings, []);
        assert.deepEqual(run(compiled, status), expected);
        const bpmn = file(flowToBpmn(flow).text, 'bpmn/race.bpmn');
        assert.deepEqual(run(compileBpmn(bpmn), status), expected);
        const { flows, findings } = bpmnToFlows(bpmn);
        assert.equal(flows.length, 1, JSON.stringify(findings));
        assert.match(flows[0].text, /any:/);
        assert.deepEqual(run(compileFlow(file(flows[0].text)), status), expected);
      });
    }
  });
}

test('the last step of a handler that runs beside its try does not finish the branch', () => {
  const beside = { after: 'PT1M', continue: true, steps: [log('told')] };
  const flow = race([{ id: 'block', try: [pause('work'), log('done')], 'on-timeout': beside }]);
  assert.deepEqual(run(compileFlow(flow)), ['done', 'after']);
});

test('an error that leaves the race cancels the other branch', () => {
  const any = [
    [pause('begin'), { fail: 'BROKEN' }],
    [pause('month', 'P1D'), log('charge')],
  ];
  const steps = [{ try: [{ parallel: { any } }], 'on-error': { steps: [log('after')] } }];
  assert.deepEqual(run(compileFlow(file(JSON.stringify({ steps })))), ['after']);
});

test('a named end comes back from BPMN as it was written', () => {
  const bpmn = flowToBpmn(race([{ end: 'cancelled' }])).text;
  assert.doesNotMatch(bpmnToFlows(file(bpmn, 'bpmn/race.bpmn')).flows[0].text, /terminate/);
});
