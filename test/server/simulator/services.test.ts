/** A scenario meets the gates of its package's services, on the simulated clock. */
import { after, test } from 'node:test';
import { assertPassed, closeDatabase, runAll } from './run.ts';

after(closeDatabase);

test('a call over the rate is answered when the minute has passed', async () => {
  const texts = {
    'package.yaml': 'labels: { tenant: test, module: main, version: 1.0.0 }',
    'channels.yaml': `channels: [{ name: pay, transport: pull }, { name: log, transport: pull }]
services: { pay: { per-minute: 1 } }`,
    'flows/p.yaml':
      'steps: [{ call: pay, id: first }, { call: pay, id: second }, { send: log, body: "={ at: now() }" }]',
  };
  const run = `at: 2030-01-01T09:00:00Z
start: { process: p }
workers: { pay: [{ result: {} }, { result: {} }] }
later: [{ after: PT1H }]
expect: { status: completed, sent: [{ channel: log, body: { at: "2030-01-01T09:01:00Z" } }] }`;
  assertPassed((await runAll(texts, { run })).get('run'));
});

test('a key that waits for its retry, and then for its rate, goes on at those times', async () => {
  const texts = {
    'package.yaml': 'labels: { tenant: test, module: main, version: 1.0.0 }',
    'channels.yaml': `channels:
  - { name: log, transport: pull }
  - name: pay
    transport: pull
    task: { concurrency-key: '"all"', max-concurrent-per-key: 1, per-minute-per-key: 2, retry: { delay: PT10S } }`,
    'flows/p.yaml': `steps:
  - parallel: [[{ call: pay, id: first }], [{ call: pay, id: second }]]
  - { send: log, body: "={ at: now() }" }`,
  };
  const run = `at: 2030-01-01T09:00:00Z
start: { process: p }
workers: { pay: [{ failure: down }, { result: {} }, { result: {} }] }
later: [{ after: PT1H }]
expect: { status: completed, sent: [{ channel: log, body: { at: "2030-01-01T09:01:00Z" } }] }`;
  assertPassed((await runAll(texts, { run })).get('run'));
});
