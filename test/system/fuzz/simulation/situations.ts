/** Random stories seldom combine a rare option with a rare ending at the right moment. These scripts have every such combination. */
import { ENDINGS } from './endings.ts';
import type { Plan, PlanStep } from './plan.ts';
import { WIDE_OPTIONS } from './random-plans.ts';
import { MAX_LOST_LOCKS } from './task-accounts.ts';
import { deaths, step } from './tours.ts';

const INTERRUPT = 'fetch call2; decline call2';
const FAIL_INSTANCE = 'fetch call2; complete call2';

/** `END` stands for the event that ends an attempt of `call1`. */
const SITUATIONS = {
  'every attempt ends alike':
    'fetch-briefly call1; END; pass 12; fetch call1; pass 25; '.repeat(3) + 'record call1',
  'the report has no token, and is repeated':
    'fetch-plainly call1; mistake call1; END; repeat-report call1; contradict call1; retry call1; fetch call1; pass 330',
  'the lock has expired': 'fetch-briefly call1; pass 25; extend call1; END; renew call1',
  'a later attempt has the lock':
    'fetch-briefly call1; overtake call1; extend call1; END; repeat-report call1',
  'the call is interrupted': `fetch call1; ${INTERRUPT}; mistake call1; END; repeat-report call1; contradict call1`,
  'the report is overdue': `fetch-plainly call1; ${INTERRUPT}; extend call1; pass 90; END`,
  'another branch has failed': `fetch call1; ${FAIL_INSTANCE}; END; repair`,
  'a deadline ends the failed instance': `fetch call1; ${FAIL_INSTANCE}; END; pass 330`,
  'its outcome is kept until a cancellation undoes it': `fetch call1; ${FAIL_INSTANCE}; END; cancel-undoing`,
  'the instance is cancelled': 'fetch call1; cancel; END',
  'a cancellation waits to undo it': 'fetch call1; cancel-undoing; END',
};

function planWith(settings: Partial<PlanStep>): Plan {
  const payment = { undoes: true, passesResult: true, check: 'throws', hasSchema: 'options' in settings };
  const branches = [[step('call1', [], { ...payment, ...settings })], [step('call2'), step('broken3')]];
  const saga = step('guard5', [[step('parallel4', branches)], []], { event: 'error', undoes: true });
  const steps = [step('guard6', [[saga], []], { event: 'timer', undoes: true })];
  return { notation: 'flow', isWide: true, isWidest: true, steps, jobs: [] };
}

const PAID_ONCE = { options: { effect: 'once' }, attempts: 2 } as const;

/** A lost lock is free, unless the options say otherwise. */
export const SITUATION_PLANS = [
  {},
  { options: { 'lost-lock': 'spends' } },
  PAID_ONCE,
  ...WIDE_OPTIONS.map((options, index) => ({ options, undoneAs: ['flow', 'try'][index] })),
].map(planWith);

const withEachEnding = (events: string): string[][] =>
  Object.keys(ENDINGS).map((verb) => events.replaceAll('END', `${verb} call1`).split('; '));

export const SITUATION_EVENTS = Object.values(SITUATIONS).flatMap(withEachEnding);

function deadlyTask(channel: string, parts: Partial<Plan>, workerCount: number) {
  const events = `${deaths(channel, workerCount + 1)}; retry ${channel}`.split('; ');
  return { plan: { notation: 'flow', steps: [], jobs: [], ...parts }, events, workerCount };
}

/** One worker more than the limit allows asks for the task. */
export const DEADLY_TASKS = {
  'by default': deadlyTask('call1', { steps: [step('call1')] }, MAX_LOST_LOCKS),
  'in Camunda 7': deadlyTask('call1', { notation: 'camunda7', steps: [step('call1')] }, MAX_LOST_LOCKS),
  'with lost-lock: spends': deadlyTask(
    'call1',
    { steps: [step('call1', [], { options: { 'lost-lock': 'spends' } })] },
    3,
  ),
  'as a job': deadlyTask('job', { jobs: [{ id: 'job' }] }, 5),
  'as a job with lost-lock: free': deadlyTask(
    'job',
    { jobs: [{ id: 'job', options: { 'lost-lock': 'free' } }] },
    MAX_LOST_LOCKS,
  ),
};

export const REPEATED_CALL = {
  plan: planWith({ hasTimeout: true, maxAttempts: 2 }),
  stories: withEachEnding('fetch call1; pass 200; pass 25; fetch call1; END; END; cancel-undoing'),
};

export const PASSED_SECRET = {
  plan: {
    ...planWith({}),
    steps: [step('call1'), step('call2'), step('call3')],
  },
  stories: withEachEnding('fetch call1; END; fetch call2; fail call2; migrate'),
};

export const BLOCKED_INSTANCE = {
  plan: planWith(PAID_ONCE),
  stories: withEachEnding(`fetch call1; ${FAIL_INSTANCE}; block; END; repair; cancel-undoing; pass 330`),
};

export const REMOTE_CALL = {
  plan: planWith({ isRemote: true }),
  stories: [INTERRUPT, `${FAIL_INSTANCE}; pass 330`, 'cancel-undoing', 'block'].flatMap((stop) =>
    [
      `${stop}; deliver call1`,
      `deliver call1; ${stop}; respond call1`,
      `deliver call1; ${stop}; pass 90; respond call1`,
      `deliver call1; ${stop}; pass 90; resolve call1; respond call1`,
    ].map((events) => events.split('; ')),
  ),
};

const emptyTask = step('child3', [[step('user2', [], { isForNobody: true })]]);

export const TASK_FOR_NOBODY = {
  plan: {
    ...planWith({}),
    steps: [
      step('guard6', [[step('call1', [], { undoes: true }), emptyTask], []], {
        event: 'timer',
        undoes: true,
      }),
    ],
  },
  stories: ['repair; finish user2', 'redo user2', 'migrate; repair', 'pass 330', 'cancel-undoing'].map(
    (events) => `work; ${events}`.split('; '),
  ),
};

const parcelCall = (id: string) => step(id, [], { undoes: true, passesResult: true, hasParcel: true });
const parcelFlow = step('child3', [[parcelCall('call1'), parcelCall('call2')]], {
  hasInputs: true,
  hasParcel: true,
});
const parcelLoop = step('each4', [[parcelFlow]], { runs: 3 });

/** The runs of this loop share their input and the values that their undo steps read. */
export const SHARED_INPUT = {
  plan: {
    ...planWith({}),
    steps: [step('guard6', [[parcelLoop, step('call5')], []], { event: 'timer', undoes: true })],
  },
  stories: ['work', 'work; fetch call2', 'work; work'].flatMap((done) =>
    ['pass 330', 'migrate; pass 330', 'cancel-undoing'].map((stop) => `${done}; ${stop}`.split('; ')),
  ),
};
