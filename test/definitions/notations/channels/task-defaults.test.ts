/** A default of channels.yaml means what the same option would mean on each pull channel. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addChannel } from '../../../../definitions/package/editing/edit-channels.ts';
import { readPackageHead } from '../../../../definitions/package/package.ts';
import { lintFiles } from '../../../../definitions/package/report/lint.ts';
import { filesOf, lint, modelOf } from '../flows/flow-package.ts';

const channelsFile = (defaults, own, more = '') => ({
  'channels.yaml': `channels:
  - { name: a, transport: pull${own === null ? '' : `, task: { ${own} }`} }
${more}
${defaults === null ? '' : `defaults:\n  task: { ${defaults} }`}`,
});
const taskOf = (...options) => modelOf(channelsFile(...options)).channels.get('a').task;
const plain = (task) => JSON.parse(JSON.stringify({ ...task, hasOnlyDefaults: undefined }));
const lostLocksOf = ({ channels }) =>
  Object.fromEntries([...channels].map(([name, { task }]) => [name, task?.contract.terms.lostLock]));

const SPENDS = 'lost-lock: spends';
const KEYED = 'concurrency-key: payload.id, max-concurrent-per-key: 1';
const BACKOFF = 'backoff: { max-attempts: 2, initial: PT1S, multiplier: 2, max: PT5S, jitter: 0 }';

for (const [defaults, own, meant, services] of [
  [SPENDS, null, SPENDS],
  [SPENDS, 'retry: 2', `retry: 2, ${SPENDS}`],
  [SPENDS, 'lost-lock: free', 'lost-lock: free'],
  [SPENDS, 'effect: once', 'effect: once'],
  [SPENDS, 'effect: idempotent', `effect: idempotent, ${SPENDS}`],
  ['retry: { delay: PT9S }', 'retry: 2', 'retry: 2'],
  ['backoff: standard', 'retries: 2', 'backoff: standard, retries: 2'],
  [KEYED, 'max-concurrent-per-key: 3', KEYED.replace('1', '3')],
  [`retry: 2, timeout: PT1M`, null, 'timeout: PT1M', 'services: { a: { retry: 7 } }'],
  [`retry: 2, timeout: PT1M`, 'service: s', 'retry: 2, service: s', 'services: { s: { timeout: PT9M } }'],
]) {
  test(`the default ${defaults} and the options ${own} give ${meant}`, () => {
    assert.deepEqual(plain(taskOf(defaults, own, services)), plain(taskOf(null, meant, services)));
  });
}

test('a default is left out exactly where the channel could not have both options', () => {
  const retries = ['retry: 2', 'retries: 2', 'retry-timeout: PT1S', BACKOFF];
  const options = [...retries, SPENDS, 'effect: once', KEYED, 'fairness-key: payload.id', 'sticky: PT1S'];
  for (const defaults of options) {
    for (const own of options) {
      const both = `${defaults}, ${own}`;
      const isRefused = lint(channelsFile(null, both)).some(({ severity }) => severity === 'error');
      assert.deepEqual(plain(taskOf(defaults, own)), plain(taskOf(null, isRefused ? own : both)), both);
    }
  }
});

test('a mistake in the defaults is reported once, on its line', () => {
  for (const wrong of ['lost-lock: spend', 'lost-lok: spends', `effect: once, ${SPENDS}`]) {
    const findings = lint(channelsFile(wrong, 'retry: 2', '  - { name: b, transport: pull, task: {} }'));
    assert.deepEqual(
      findings.map(({ place }) => place.line),
      [5],
      wrong,
    );
  }
});

test('an option directly under defaults is sent to its place', () => {
  const [{ message }] = lint({
    'channels.yaml': `defaults: { ${SPENDS} }\nchannels: [{ name: a, transport: pull, task: {} }]`,
  });
  assert.match(message, /under defaults\.task/);
});

test('functions and topics get the defaults undeclared, also from storage, and other transports get none', () => {
  const model = modelOf({
    ...channelsFile(SPENDS, null, '  - { name: in, transport: http }'),
    'flows/p.yaml': 'steps: [{ start: in }, { call: a }, { call: "registered:f" }]',
    'bpmn/c.bpmn': `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:camunda="http://camunda.org/schema/1.0/bpmn" targetNamespace="urn:t">
      <process id="c" isExecutable="true"><serviceTask id="n" camunda:type="external" camunda:topic="topic"/></process></definitions>`,
  });
  const expected = { a: 'spends', in: undefined, topic: 'spends', 'registered:f': 'spends' };
  assert.deepEqual([model, readPackageHead(model)].map(lostLocksOf), [expected, expected]);
});

test('the defaults do not hide an unused channel', () => {
  const flow = { 'flows/p.yaml': 'steps: [{ call: "registered:f" }]' };
  assert.deepEqual(
    lint({ ...channelsFile(SPENDS, null), ...flow }).map(({ code }) => code),
    ['SUTRA.LINT.CHANNEL_UNUSED'],
  );
  assert.deepEqual(lint({ ...channelsFile(SPENDS, ''), ...flow }), []);
  assert.deepEqual(lint(channelsFile(SPENDS, null)), []);
});

test('a channel that the editor adds has the defaults', () => {
  const { content } = addChannel(filesOf(channelsFile(SPENDS, null)), 'm', { kind: 'pull', name: 'b' });
  const model = modelOf({ 'channels.yaml': Buffer.from(content).toString() });
  assert.deepEqual(lostLocksOf(model), { a: 'spends', b: 'spends' });
});

test('versions do not conflict if an option only moves to the defaults, or back', () => {
  const flow = { 'flows/p.yaml': 'steps: [{ call: a }, { call: "registered:f" }]' };
  const versions = [channelsFile(null, SPENDS), channelsFile(SPENDS, null)].map((each) => ({
    ...each,
    ...flow,
  }));
  for (const [before, after] of [versions, versions.toReversed()])
    assert.deepEqual(lintFiles(filesOf(after), { against: modelOf(before) }), []);
});
