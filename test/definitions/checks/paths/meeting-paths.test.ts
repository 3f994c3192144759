/** Concurrent paths that meet without a join. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { checkMeetingPaths } from '../../../../definitions/checks/paths/meeting-paths.ts';
import { assertEnoughRuns } from '../../../support/enough-runs.ts';
import {
  boundary,
  call,
  end,
  errorEnd,
  exclusive,
  inclusive,
  parallel,
  start,
  task,
  terminate,
  userTask,
} from '../../../support/model-builder.ts';
import { timerMs } from '../../../support/model-parts.ts';
import { processModel } from '../../../support/process-model.ts';
import { branchedArbitrary } from '../lint/gateway-processes.ts';
import { explore } from '../lint/token-game.ts';

const kinds = {
  s: start,
  f: parallel,
  j: parallel,
  o: inclusive,
  x: exclusive,
  e: end,
  u: userTask,
  t: task,
  kill: terminate,
  fail: (id) => errorEnd(id, 'E'),
  remind: (id) => boundary(id, 'a', timerMs(1), 'non-interrupting'),
  late: (id) => boundary(id, id.at(-1), timerMs(1)),
};

/** The kind of a node follows from its id. Any other id is a call. */
function processOf(text) {
  const flows = text.split(', ');
  const ids = new Set(flows.flatMap((each) => each.replace(/ (?:if .*|default)$/, '').split(' -> ')));
  const nodes = [...ids].map((id) => (kinds[id.split('_')[0]] ?? (() => call(id, 'w')))(id));
  return processModel('p', nodes, flows);
}

const FORK = 's -> f, f -> a, f -> b';
const FAILING = 'a -> x_a, b -> x_b, x_a -> j default, x_b -> j default';
const rows = {
  'at a task': [`${FORK}, a -> c, b -> c`, 'c'],
  'only where they meet first': [`${FORK}, a -> c, b -> c, c -> x, x -> d if q, x -> g default, d -> g`, 'c'],
  'at a choice': [`${FORK}, a -> x, b -> x, x -> c if q, x -> e default`, 'x'],
  'where one may end before': [`${FORK}, a -> x, x -> e if q, x -> c default, b -> c`, 'c'],
  'where a later path may fail': [`${FORK}, a -> c, b -> c, c -> x, x -> fail if q, x -> e default`, 'c'],
  'where the join lacks one branch': [`${FORK}, f -> d, a -> j, b -> j, j -> c, d -> c`, 'c'],
  'at a task before a terminating end': [`${FORK}, a -> c, b -> c, c -> kill`, 'c'],
  'at a task before a wait and a terminating end': [`${FORK}, a -> t, b -> t, t -> u -> kill`, 't'],
  'in a race that pays': [`${FORK}, a -> x, b -> x, x -> pay -> kill`, 'x'],
  'where either branch may refund': [
    `${FORK}, ${FAILING}, x_a -> refund if q, x_b -> refund if q, refund -> fail`,
    'refund',
  ],
  'after conditions on two fields': ['s -> o, o -> a if q.a, o -> b if q.b, a -> c, b -> c', 'c'],
  'after a task with two flows': ['s -> a, a -> b, a -> c, b -> d, c -> d', 'd'],
  'after an inclusive split': ['s -> o, o -> a if q, o -> b if r, a -> x, b -> x, x -> c', 'x'],
  'after a reminder': ['s -> a -> c, remind -> b -> c', 'c'],
  'after a reminder, before a terminating end': ['s -> a -> c -> kill, remind -> b -> c', 'c'],
  'where a reminder leads back to its task': ['s -> a -> c, remind -> b -> a', 'a'],
  'where a reminder leads to an earlier step': ['s -> d -> a -> c, remind -> d', 'a'],
  'at a user task with two flows': ['s -> u, u -> a, u -> b, a -> c, b -> c', 'u'],
  'not twice at an exclusive gateway': [`${FORK}, a -> x, b -> x, x -> c`],
  'not at a join': [`${FORK}, a -> j, b -> j, j -> c`],
  'not at an end': [`${FORK}, a -> e, b -> e`],
  'not in a race': [`${FORK}, a -> x, b -> x, x -> c -> kill`],
  'not in a race that ends at once': [`${FORK}, a -> t, b -> t, t -> kill`],
  'not where either branch may fail': [`${FORK}, ${FAILING}, x_a -> c if q, x_b -> c if q, c -> fail`],
  'not at a shared handler': [`${FORK}, a -> j, b -> j, late_a -> c, late_b -> c`],
  'not after conditions on one value': ['s -> o, o -> a if q > 1, o -> b if q <= 1, a -> c, b -> c'],
  'not after conditions on a value and its field': [
    's -> o, o -> a if q.a, o -> b if q = null, a -> c, b -> c',
  ],
  'not after conditions on a task': ['s -> d, d -> a if q, d -> b if r, a -> c, b -> c'],
  'not in a loop around a join': [
    's -> d -> f, f -> a -> j, f -> b -> j, j -> x, x -> d if q, x -> c default',
  ],
  'not where one branch is redone after an inclusive join': [
    `${FORK}, a -> o, b -> o, o -> x, x -> a if q, x -> c default`,
  ],
  'not after a reminder in a loop': ['s -> a -> x, x -> a if q, x -> e default, remind -> b -> e'],
  'not after a timeout': ['s -> a -> c, late_a -> b -> c'],
  'not after a user task whose branches are joined': ['s -> u, u -> a, u -> b, a -> j, b -> j, j -> c'],
};

for (const [name, [flows, ...expected]] of Object.entries(rows)) {
  test(`paths meet ${name}`, () => {
    const process = processOf(flows);
    const subjects = checkMeetingPaths(process).map(
      ({ message }) => /(?: at|leave) \w+ "(\w+)"/.exec(message)[1],
    );
    assert.deepEqual(subjects, expected);
  });
}

test('lint says when a process has too many branches to follow', () => {
  const forks = Array.from({ length: 750 }, (_, n) => `f_${n} -> e_${n}, f_${n} -> f_${n + 1}`);
  const [{ code, isAdvice }, ...others] = checkMeetingPaths(processOf(`s -> f_0, ${forks.join(', ')}`));
  assert.deepEqual([code, isAdvice, others], ['SUTRA.PACKAGE.TYPES_NOT_FOLLOWED', true, []]);
});

test('some run of a generated process comes twice to each node that is reported', () => {
  let foundCount = 0;
  fc.assert(
    fc.property(branchedArbitrary, (process) => {
      for (const { message } of checkMeetingPaths(process)) {
        const { visits, isComplete } = explore(process, true);
        if (!isComplete || visits.length === 0) continue;
        foundCount += 1;
        const id = / at \w+ "(\w+)"/.exec(message)[1];
        assert.ok(
          visits.some((counts) => counts.get(id) > 1),
          message,
        );
      }
    }),
    { numRuns: 200 },
  );
  assertEnoughRuns(foundCount > 20, `only ${foundCount} findings`);
});
