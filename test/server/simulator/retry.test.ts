/** When a failed task is tried again, and how often, for each place where `retry` can stand. */
import { after, it } from 'node:test';
import { assertPassed, closeDatabase, runAll } from './run.ts';

after(closeDatabase);

const FAILS = 'failure: down';

/** `delays`: the seconds between the attempts. After the last one the task is terminal. */
const rows = [
  { step: '3', delays: [30, 60] },
  { step: '1', task: 'retry: aggressive', delays: [] },
  { step: '{ attempts: 12, delay: PT1S, max-delay: PT4S }', delays: [1, 2, 4, 4, 4, 4, 4, 4, 4, 4, 4] },
  { step: 'relaxed', task: 'retries: 9, retry-timeout: PT5S', delays: [120, 240] },
  { step: '3', task: 'retries: 9, retry-timeout: PT5S', delays: [5, 5] },
  { step: '{ delay: PT1H }', task: 'retries: 3, retry-timeout: PT5S', delays: [3_600, 3_600] },
  { step: '{ multiplier: 3 }', task: 'retry: 3', service: 'retry: { delay: PT2S }', delays: [2, 6] },
  { step: '3', task: 'retry: { max-delay: PT10S }', delays: [10, 10] },
  { step: '{ jitter: 5 }', service: 'retry: { preset: aggressive, attempts: 3 }', delays: [5, 10] },
  { step: '2', task: 'lost-lock: spends', answer: 'lost-lock: true', delays: [30] },
  { step: '2', task: 'effect: once', answer: `${FAILS}, outcome: not_started`, delays: [30] },
  { step: '3', target: 'registered:f', delays: [30, 60] },
];

function filesOf(step, task = '', service = '') {
  return {
    'package.yaml': 'labels: { tenant: t, module: m, version: "1" }',
    'channels.yaml': `channels: [{ name: a, transport: pull, task: { ${task} } }]\nservices: { a: { ${service} } }`,
    'flows/p.yaml': `steps: [${step}]`,
  };
}

function scenario(target, answers, seconds, status) {
  return `start: { process: p }
workers: { "${target}": ${answers} }
${seconds > 0 ? `later: [{ after: PT${seconds}S }]` : ''}
expect: { status: ${status} }`;
}

/** The instance completes after so many seconds, and not before. */
async function assertCompletesAfter(seconds, files, target, answers) {
  const early = seconds === 0 ? {} : { early: scenario(target, answers, seconds - 1, 'running') };
  const scenarios = { due: scenario(target, answers, seconds, 'completed'), ...early };
  const results = await runAll(files, scenarios);
  for (const name of Object.keys(scenarios)) assertPassed(results.get(name));
}

const caught = (step) => `{ try: [${step}], on-error: [{ code: SUTRA.EXTERNAL_TASK.TERMINAL }] }`;

for (const { step, task = '', service = '', target = 'a', answer = FAILS, delays } of rows) {
  it(`a call to ${target} with retry ${step}, task {${task}} and service {${service}} waits [${delays.join(', ')}]`, () => {
    const files = filesOf(caught(`{ call: "${target}", retry: ${step} }`), task, service);
    const seconds = delays.reduce((sum, delay) => sum + delay, 0);
    return assertCompletesAfter(seconds, files, target, `{ ${answer} }`);
  });
}

it('a call without a retry follows its channel, and the channel its service', () => {
  const files = filesOf('{ call: a }', 'retry: 12', 'retry: { attempts: 2, delay: PT2S, multiplier: 1 }');
  return assertCompletesAfter(22, files, 'a', `[{ ${FAILS}, times: 11 }, { result: {} }]`);
});

for (const step of [
  caught('{ call: a }'),
  '{ try: [{ call: a, retry: 1 }], on-error: [{}] }',
  caught('{ id: inner, try: [{ call: a, retry: 1 }], on-error: [{}] }'),
]) {
  it(`the terminal task of ${step} waits for a person`, async () => {
    const waits = scenario('a', `{ ${FAILS} }`, 3_600, 'running');
    assertPassed((await runAll(filesOf(step), { waits })).get('waits'));
  });
}

it('a call returns at once after a lost lock', () =>
  assertCompletesAfter(0, filesOf('{ call: a }'), 'a', '[{ lost-lock: true }, { result: {} }]'));
