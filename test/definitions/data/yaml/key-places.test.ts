/** A wrong key is told where it belongs, and is never sent to a key that has nothing to do with it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lintFile } from '../../../../definitions/package/report/file.ts';

const channel = (keys) => ['channels.yaml', `channels: [{ name: mail, transport: pull, ${keys} }]`];
const step = (keys) => ['flow.yaml', `steps: [{ call: mail, ${keys} }]`];

for (const [[path, text], advice] of [
  [channel('retry: 8'), /; it belongs under task\b/],
  [channel('effect: once'), /; this one is pull, so write it under task, as in task: \{ effect: once \}\.$/],
  [channel('lost-lock: spends'), /; it belongs under task\.$/],
  [channel('lost-lok: spends'), /; the nearest is lost-lock, which belongs under task\.$/],
  [channel('method: GET'), /; it belongs under handshake, or under request\.$/],
  [channel('task: { attempts: 3 }'), /; it belongs under task\.retry\.$/],
  [channel('task: { codec: json }'), /; it belongs directly in channel 1\.$/],
  [channel('task: { max-concurrent: 3 }'), /; it belongs under an entry of services\.$/],
  [channel('colour: red'), /^"colour" is not a key of channel 1\.$/],
  [channel('codec: parquet'), /^there is no codec "parquet"\.$/],
  [
    ['package.yaml', "labels: { tenant: a, module: b, version: '1', dialect: sutra }"],
    /; it belongs directly in package/,
  ],
  [
    ['package.yaml', "labels: { tenant: a, module: b, version: '1' }\ntenant: a"],
    /; it belongs under labels\.$/,
  ],
  [step('attempts: 3'), /; it belongs under retry\.$/],
  [step('retry: { attempts: 3, timeout: PT1M }'), /; it belongs beside call\.$/],
  [step('on-error: { steps: [end] }'), /; it belongs to a try around this step\.$/],
  [step('collect: { all: one }'), /; it belongs to a for-each around this step\.$/],
  [step('when: =urgent'), /\bto a case of a choose around this step\.$/],
  [step('effect: once'), /; it belongs under task of the channel, in channels\.yaml\.$/],
  [['channels.yaml', 'dialect: sutra\nchannels: []'], /; it belongs at the top of package\.yaml\.$/],
  [channel('dialect: sutra'), /; it belongs at the top of package\.yaml\.$/],
  [channel('compensate: []'), /; it belongs beside a call, in a flow\.$/],
  [channel('task: { compensate: [] }'), /; it belongs beside a call, in a flow\.$/],
  [['package.yaml', 'channels: []'], /; it belongs at the top of channels\.yaml\./],
  [['package.yaml', 'variables: {}'], /; it belongs at the top of a flow\./],
  [['flow.yaml', 'dialect: sutra\nsteps: [end]'], /; it belongs at the top of package\.yaml\.$/],
  [step('transport: pull'), /; it belongs to a channel, in channels\.yaml\.$/],
  [['flow.yaml', 'steps: [{ wait: { signal: go, redactors: [a] } }, { compensate: nobody }]'], /"nobody"/],
]) {
  test(`the advice for ${text}`, () => {
    const findings = lintFile({ path, content: Buffer.from(text) });
    assert.match(findings.map(({ message }) => message).join('\n'), advice);
  });
}

for (const trigger of ['timer: PT1M', 'signal: go', 'condition: =true']) {
  test(`the keys of a message get a warning beside ${trigger}`, () => {
    const keys = `{ ${trigger}, validators: [a], on-validation: route, redactors: [b] }`;
    const text = `steps: [{ wait: ${keys}, id: one }, { wait: [${keys}, { channel: mail }], id: two }]`;
    const findings = lintFile({ path: 'flow.yaml', content: Buffer.from(text) });
    assert.deepEqual(
      findings.filter(({ severity }) => severity === 'error'),
      [],
    );
    assert.equal(findings.filter(({ code }) => code.endsWith('KEY_IGNORED')).length, 6);
  });
}
