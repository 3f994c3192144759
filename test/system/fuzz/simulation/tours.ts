/** A short run on replicas has time for few random stories. These fixed ones lead through every kind of row that a commit writes. */
import type { Script } from './simulate.ts';
import { MAX_LOST_LOCKS } from './task-accounts.ts';

export const step = (id: string, blocks = [], more = {}) => ({
  id,
  kind: id.replace(/\d+$/, ''),
  blocks,
  ...more,
});
export const undoable = (id: string) => step(id, [], { undoes: true, passesResult: true });
export const saga = (...steps) => step('guard1', [steps, []], { event: 'error', undoes: true });
export const inTime = (...steps) => step('guard2', [steps, []], { event: 'timer' });

/** Workers fetch the task one after another, and die. The pause outlasts each lock and the delay after it. */
export const deaths = (channel: string, count: number): string =>
  Array.from({ length: count }, () => `fetch-briefly ${channel}; die ${channel}; pass 3600`).join('; ');

function tour(notation, steps, events: string): Script {
  return {
    plan: { notation, isWide: true, steps, jobs: [] },
    events: events.split(/;\s+/),
  };
}

export const TOURS = {
  'undo steps are migrated, fail, are repaired and meet a deadline': tour(
    'flow',
    [inTime(saga(step('each1', [[undoable('call1')]], { runs: 5 }), step('throw1')))],
    `work; migrate; fetch undo-call1; give-up undo-call1; migrate; renew undo-call1; fetch undo-call1; decline undo-call1;
    migrate; repair; fetch undo-call1; complete undo-call1; fetch undo-call1; decline undo-call1; pass 330`,
  ),
  'interrupted calls report late, never, or are withdrawn': tour(
    'flow',
    [
      saga(
        step(
          'parallel1',
          ['call1', 'call2', 'call3', 'call4', 'call5'].map((id) => [undoable(id)]),
        ),
      ),
    ],
    `fetch call1; fetch-briefly call2; fetch call3; fetch call4; decline call3; complete call1; repeat-report call1;
    fail call4; die call2; pass 25; resolve call2`,
  ),
  'workers report under stale locks, with bad results, and overdue': tour(
    'flow',
    [
      saga(
        step('parallel1', [
          [step('call1', [], { hasSchema: true, options: { 'lost-lock': 'spends' } })],
          [step('call2', [], { hasSchema: true, options: { effect: 'once', 'bad-result': 'terminal' } })],
          [step('call3', [], { check: 'choice' })],
          [undoable('call4')],
          [step('call5', [], { attempts: 2 })],
        ]),
      ),
    ],
    `fetch-briefly call1; fetch-briefly call3; overtake call1; fetch call3; complete call1; complete call3; garble call1;
    fetch call2; mistake call2; garble call2; retry call2; fetch call2; leak call2; record call2; omit call3; contradict call3; repair;
    fetch-plainly call4; fetch call5; give-up call5; extend call4; pass 90; complete call4`,
  ),
  'a task kills every worker': tour(
    'flow',
    [step('call1')],
    `${deaths('call1', MAX_LOST_LOCKS + 1)}; retry call1`,
  ),
  'every kind of wait outlasts a failure and a migration': tour(
    'bpmn',
    [
      step('parallel1', [
        [step('call1'), step('broken1')],
        [step('ask1', [[step('user1')]])],
        [step('signal1'), step('child1', [[step('user2')]])],
        [step('sleep1'), step('ask2', [[]])],
        [
          step('call2', [], {
            options: { retry: { attempts: 2, delay: 'PT20S' }, 'on-terminal': 'suspend' },
          }),
        ],
      ]),
    ],
    `send-twice ask1; signal signal1; fetch call2; give-up call2; retry call2; fetch call2; fetch call1; complete call1;
    complete call2; migrate; redo broken1; repair; fire; send ask2; repeat-message ask2; repeat-message begin`,
  ),
  'the runs of a loop are stored apart, and are cancelled': tour(
    'camunda8',
    [
      step('parallel1', [
        [step('signal1')],
        [step('each1', [[step('call1'), step('sleep1'), step('user1')]], { runs: 3 })],
      ]),
    ],
    `fetch call1; complete call1; fetch call1; time-out call1; migrate; pass 90; finish user1; fetch call1; complete call1;
    fetch call1; give-up call1; cancel`,
  ),
};
