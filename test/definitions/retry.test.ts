/** `retry` as it is read from flows, BPMN files and `channels.yaml`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { bpmnToFlows, flowToBpmn } from '../../definitions/package/compile/convert.ts';
import { compilePackage } from '../../definitions/package/package.ts';
import { lintFiles } from '../../definitions/package/report/lint.ts';
import { call, flows, packageFiles } from '../support/packages.ts';

const file = (path, text) => ({ path, content: new TextEncoder().encode(text) });
const flowOf = (options) => `id: p\nsteps:\n  - call: a\n${options.map((line) => `    ${line}\n`).join('')}`;

/** One package for each place where a retry can stand. */
function places(retry) {
  return [
    filesOf({ step: [`retry: ${retry}`] }),
    filesOf({ task: `retry: ${retry}` }),
    filesOf({ service: `retry: ${retry}` }),
  ];
}

function filesOf({ step = [], task = '', service = '' }) {
  return [
    file('package.yaml', 'labels: { tenant: t, module: m, version: "1" }'),
    file(
      'channels.yaml',
      `channels: [{ name: a, transport: pull, task: { ${task} } }]\nservices: { a: { ${service} } }`,
    ),
    file('flows/p.yaml', flowOf(step)),
  ];
}

const errorsOf = (files, options) =>
  compilePackage(files, options).findings.filter(({ severity }) => severity === 'error');

describe('a retry', () => {
  for (const retry of [
    '1',
    '500',
    'relaxed',
    '{ delay: PT1H }',
    '{ max-delay: PT1S }',
    '{ preset: aggressive, jitter: 0.5 }',
  ]) {
    it(`of ${retry} is taken everywhere`, () => {
      for (const files of places(retry)) assert.deepEqual(lintFiles(files), []);
    });
  }

  for (const [retry, message] of [
    ['0', /1 means no retry/],
    ['2.5', /whole number/],
    ['1001', /ceiling is 1000/],
    ['often', /standard.*aggressive.*relaxed/],
    ['true', /a number of attempts, the name of a preset/],
    ['{}', /attempts, delay/],
    ['{ atempts: 3 }', /attempts/],
    ['{ delay: 5s }', /PT30S/],
    ['{ delay: P2D }', /at most P1D/],
    ['{ max-delay: PT0S }', /longer than PT0S/],
    ['{ delay: PT2M, max-delay: PT1M }', /at least delay/],
    ['{ multiplier: 11 }', /1 to 10/],
    ['{ jitter: -1 }', /0 to 100/],
  ]) {
    it(`of ${retry} is refused everywhere, once`, () => {
      const ceilings = { maxRetries: 1_000, maxLockDurationMs: 60_000, maxRetryTimeoutMs: 60_000 };
      for (const files of places(retry)) {
        const [first, ...others] = errorsOf(files, { ceilings });
        assert.match(first.message, message);
        assert.deepEqual(others, []);
      }
    });
  }

  it('cannot stand beside the keys that it replaces', () => {
    for (const older of ['retries: 2', 'retry-timeout: PT1S', 'backoff: standard']) {
      const codes = errorsOf(filesOf({ task: `retry: 3, ${older}` })).map(({ code }) => code);
      assert.deepEqual(codes, ['SUTRA.CHANNELS.KEYS_CONTRADICT']);
    }
  });

  it('in BPMN is either of the task or of the whole call', () => {
    for (const [attributes, expected] of [
      ['attempts="3" maxAttempts="3"', 'SUTRA.Q.RETRY_CONTRADICTORY'],
      ['attempts="3" initialDelay="PT1S"', 'SUTRA.Q.RETRY_CONTRADICTORY'],
      ['', 'SUTRA.Q.ATTRIBUTE_MISSING'],
      ['maxDelay="soon"', 'SUTRA.Q.VALUE_INVALID'],
    ]) {
      const texts = packageFiles({
        channels: '  - { name: a, transport: pull }',
        processes: {
          p: `<startEvent id="s"/>${call('c', 'a', `<q:retry ${attributes}/>`)}${flows('s -> c')}`,
        },
      });
      const errors = errorsOf(Object.entries(texts).map(([path, text]) => file(path, text)));
      assert.deepEqual(
        errors.map(({ code }) => code),
        [expected],
      );
    }
  });

  it('with max-attempts gets a warning, unless the channel has a retry too', () => {
    const step = ['timeout: PT1H', 'retry: { max-attempts: 3 }'];
    const codes = (task) => lintFiles(filesOf({ step, task })).map(({ code }) => code);
    assert.deepEqual(codes('retries: 3'), ['SUTRA.LINT.FAILURE_NOT_RETRIED']);
    assert.deepEqual(codes('retry: 3'), []);
  });

  it('is converted to BPMN and back', () => {
    const all = [
      'preset: relaxed',
      'attempts: 20',
      'delay: PT1S',
      'multiplier: 1.5',
      'max-delay: PT1M',
      'jitter: 0',
    ];
    for (const [lines, xml] of [
      [['retry: 5'], '<q:retry attempts="5"'],
      [['retry: standard'], '<q:retry preset="standard"'],
      [['retry:', ...all.map((line) => `  ${line}`)], 'maxDelay="PT1M"'],
    ]) {
      const { text } = flowToBpmn(file('p.yaml', flowOf(lines)));
      assert.ok(text.includes(xml), text);
      assert.equal(bpmnToFlows(file('p.bpmn', text)).flows[0].text, flowOf(lines));
    }
  });
});
