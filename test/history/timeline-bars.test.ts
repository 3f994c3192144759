import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shownEntries } from '../../history/shown-entries.ts';
import { barOf } from '../../history/timeline-bars.ts';
import { visitsOf } from '../../history/visits.ts';

const at = (ms) => new Date(ms).toISOString();
const entry = (ms, event, detail = {}, turn = ms + 1) => ({
  at: at(ms),
  turn,
  event,
  elementId: 'a',
  detail,
});
const done = (ms, parkedMs, lockedMs, attempts = 1) =>
  entry(ms, 'taskCompleted', { taskId: 't', parkedAt: at(parkedMs), lockedAt: at(lockedMs), attempts });
const run = (ms, event, loopCounter) => entry(ms, event, { loopCounter });

for (const [name, entries, expected] of [
  [
    'a later visit that ends first',
    [entry(0, 'entered'), entry(2, 'entered'), done(5, 2, 3), entry(5, 'completed')],
    ['0-', '2-5 waiting 2-3 working 3-5'],
  ],
  [
    'iterations that end out of order, and the interruption of their loop',
    [
      entry(0, 'entered'),
      run(0, 'entered', 1),
      run(0, 'entered', 2),
      done(4, 0, 1),
      run(4, 'completed', 2),
      entry(6, 'interrupted'),
    ],
    ['0-6', '0-6', '0-4 waiting 0-1 working 1-4'],
  ],
  [
    'a task that was out of attempts',
    [
      entry(0, 'entered'),
      entry(2, 'taskFailed', { taskId: 't' }, null),
      entry(5, 'incidentResolved', { taskId: 't' }, null),
      done(8, 0, 6, 2),
      entry(8, 'completed'),
    ],
    ['0-8 retrying 0-2 stuck 2-5 retrying 5-6 working 6-8'],
  ],
  [
    'a failure that an operator retried',
    [
      entry(0, 'entered'),
      entry(0, 'failed'),
      entry(4, 'retried'),
      entry(4, 'entered'),
      entry(7, 'completed'),
    ],
    ['0-7 stuck 0-4'],
  ],
] as const)
  test(`the timeline shows ${name}`, () => {
    const range = ({ fromMs, toMs, isOpen }) => `${fromMs}-${isOpen ? '' : toMs}`;
    const shown = shownEntries(entries, { deploymentId: 'd', processId: 'p', openTasks: [] }, new Map());
    const bars = visitsOf(shown, []).map((visit) => barOf(visit, 10));
    assert.deepEqual(
      bars.map((bar) => [range(bar), ...bar.spans.map((span) => `${span.phase} ${range(span)}`)].join(' ')),
      expected,
    );
  });
