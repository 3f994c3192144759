/** Moving a block into a flow with `inputs` changes no call. These are shapes that `oracle/generate.ts` does not make. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inbound } from '../../../../engine/core/instance.ts';
import { Random } from '../../../../system/fuzz/random.ts';
import { call, Run, saga, undoable } from './package.ts';

const fail = { fail: 'BROKEN' };
const undo = (id, of = '=0') => [{ call: 'work', id: `un${id}`, input: { of } }];
const send = (id) => ({ send: 'work', id, body: '={of: 0}' });
const retried = { timeout: 'PT1M', retry: { 'max-attempts': 2 } };
const reminded = (tried, steps) => ({
  id: 'reminded',
  try: tried,
  'on-timeout': { id: 'remind', after: 'PT1H', continue: true, steps },
});

const blocks = {
  'a plain call': [call('a')],
  'a retried call': [{ ...call('a'), ...retried }],
  'a retried call with undo steps': [undoable('a'), { ...undoable('b'), ...retried }],
  'steps that do not wait': [{ ...send('a'), compensate: undo('a') }, send('b')],
  'a call and a send': [call('a'), send('b')],
  'a user task': [undoable('a'), { 'user-task': 'Look', id: 'b', compensate: undo('b') }],
  branches: [{ id: 'both', parallel: [[call('a')], [call('b')]] }],
  'a choice': [{ id: 'which', choose: [{ when: '=true', steps: [call('a')] }, { else: [call('b')] }] }],
  'a signal': [undoable('a'), { signal: 'news', id: 'tell' }, undoable('b')],
  'a last signal': [call('a'), { signal: 'news', id: 'tell' }],
  'an escalation': [undoable('a'), { escalate: 'LATE' }, send('b')],
  'a caught error': [
    { id: 'inner', try: [undoable('a'), undoable('b')], 'on-error': { steps: [call('c'), 'rethrow'] } },
  ],
  'a wait for a condition': [
    { id: 'both', parallel: [[undoable('a')], [{ wait: { condition: '=a != null' } }, undoable('b')]] },
  ],
  'a loop that ends early': [
    { 'for-each': 'n', in: '=[1, 2, 3]', 'at-once': 2, until: '=n = 2', steps: [undoable('a', '=n')] },
  ],
  'a reminder': [reminded([call('a')], [call('b')])],
  'a reminder with undo steps': [reminded([undoable('a')], [undoable('b'), call('c')]), undoable('d')],
  'a running total': [
    { set: { total: 0 } },
    ...['a', 'b'].map((id) => ({
      ...call(id),
      compensate: [{ set: { total: '=total + 1' }, id: `add-${id}` }, ...undo(id, '=total')],
    })),
  ],
};

const places = {
  'a try with undo steps': (steps) => [{ id: 'whole', try: steps, compensate: undo('whole') }],
  'the end of such a try': (steps) => [
    { id: 'whole', try: [call('x'), ...steps], compensate: undo('whole') },
  ],
  'the start of such a try': (steps) => [
    { id: 'whole', try: [...steps, call('x')], compensate: undo('whole') },
  ],
  'a branch of several': (steps) => [
    { id: 'any', parallel: [[...steps, undoable('x')], [call('y')]] },
    call('z'),
  ],
  'a branch before one that fails': (steps) => [
    { parallel: [steps, [{ choose: [{ when: '=true', steps: [{ ...fail, id: 'at-once' }] }] }]] },
  ],
  'a race without a wait': (steps) => [{ parallel: { any: [steps, [send('x'), send('y'), send('z')]] } }],
  'a race with a signal': (steps) => [
    {
      parallel: {
        any: [
          [{ wait: { signal: 'news' } }, send('x')],
          [{ id: 'whole', try: steps, compensate: undo('whole') }],
        ],
      },
    },
  ],
  'an escalated try': (steps) => [
    {
      id: 'watched',
      try: steps,
      'on-escalation': { code: 'LATE', continue: true, steps: [{ compensate: 'all', id: 'beside' }] },
    },
  ],
  'undo steps': (steps) => [undoable('x'), { ...call('y'), compensate: steps }],
  'a handler beside a try': (steps) => [
    {
      id: 'slow',
      try: [undoable('x'), undoable('y')],
      'on-timeout': { id: 'soon', after: 'PT1H', continue: true, steps },
    },
  ],
  'an error handler': (steps) => [
    {
      id: 'first',
      try: [undoable('x'), { ...fail, id: 'at-once' }],
      'on-error': { steps: [...steps, { compensate: 'all', id: 'after' }] },
    },
  ],
  'a loop that undoes': (steps) => [
    { repeat: { 'at-most': 2 }, steps: [...steps, undoable('x'), { compensate: 'all', id: 'each' }] },
  ],
};

/** Lists what may happen next, by names that do not depend on the flow that a step stands in. */
function movesOf(run) {
  const late = run.snapshot.interruptedCalls?.filter(({ state }) => state === 'awaited') ?? [];
  const answer = ({ elementId, channel, idempotencyKey: key }) => [
    `answer ${elementId}`,
    5,
    () =>
      run.mustAdvance({ kind: 'message', channel, key, aliases: [], message: inbound({ id: elementId }) }),
  ];
  const ofWaits = run.allWaits.flatMap((wait) => {
    const { kind, elementId: id } = wait;
    if (kind === 'call')
      return [answer(wait), [`fail ${id}`, id.startsWith('un') ? 0 : 1, () => run.fail(id, 'NO')]];
    if (kind === 'timer') return [[`fire ${id}`, 2, () => run.fire(id)]];
    return kind === 'user-task' ? [[`complete ${id}`, 5, () => run.complete(id)]] : [];
  });
  return [...late.map(answer), ...ofWaits]
    .map(([name, weight, make]) => ({ name, weight, make }))
    .sort((one, other) => one.name.localeCompare(other.name));
}

function storyOf(run, seed) {
  const random = new Random(seed);
  const sent = () =>
    run
      .ofKind('send')
      .map(({ elementId, body, isGuarded }) => `${elementId}(${body.of})${isGuarded ? '!' : ''}`)
      .sort()
      .join(' ');
  run.start();
  const story = [sent()];
  while (run.status === 'running' && movesOf(run).length > 0) {
    const { name, make } = random.weighted(movesOf(run));
    make();
    story.push(`${name}: ${sent()}`);
  }
  return [...story, run.status].join('; ');
}

/** Each place leaves out one in this many blocks, because compiling all pairs takes long. */
const STRIDE = 3;

function assertLaw(placeName, blockName, storyCount = 6) {
  const runOf = (steps, others) => {
    const last = { choose: [{ when: '=true', steps: [fail] }], id: 'last' };
    const main = { steps: [saga(...places[placeName](steps), last)] };
    return new Run({ main, ...others });
  };
  const steps = blocks[blockName];
  const inline = runOf(steps);
  const split = runOf([{ flow: 'part' }], {
    part: { inputs: {}, steps: [{ flow: 'deep' }] },
    deep: { inputs: {}, steps },
  });
  for (const seed of Array.from({ length: storyCount }, (_, index) => String(index)))
    assert.equal(
      `${blockName}: ${storyOf(split.another(), seed)}`,
      `${blockName}: ${storyOf(inline.another(), seed)}`,
    );
}

for (const [row, place] of Object.keys(places).entries())
  test(`blocks in ${place}`, () => {
    for (const [column, block] of Object.keys(blocks).entries())
      if ((row + column) % STRIDE !== 0) assertLaw(place, block);
  });

for (const place of Object.keys(places))
  test(`a handler that outlives its flow, in ${place}`, () => {
    for (const block of ['a reminder', 'a reminder with undo steps']) assertLaw(place, block, 20);
  });

test('a branch is no slower for calling a flow', () =>
  assertLaw('a race without a wait', 'steps that do not wait'));

test('an undo step is not undoable as the last call of its try', () =>
  assertLaw('a try with undo steps', 'a signal'));

test('inputs, result, rethrow and compensate by id work together', () => {
  const part = { inputs: { n: 'number' }, result: { twice: '=n * 2' }, steps: [undoable('a', '=n')] };
  const handler = { steps: [{ compensate: 'part' }, ...undo('seen', '=got.twice'), 'rethrow'] };
  const tried = {
    id: 'inner',
    try: [{ flow: 'part', id: 'part', input: { n: '=n' }, output: 'got' }, fail],
    'on-error': handler,
  };
  const main = { steps: [{ try: [tried], 'on-error': { code: 'BROKEN', steps: undo('last', '=n') } }] };
  const run = new Run({ main, part });
  assert.equal(run.another().start({ variables: { n: 'a' } }).failureCode, 'SUTRA.CORE.SIGNATURE_MISMATCH');
  assert.deepEqual(run.start({ variables: { n: 2 } }).undone(), ['una 2', 'unseen 4', 'unlast 2']);
});
