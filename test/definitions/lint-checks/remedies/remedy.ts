/** Declares the test of one remedy, and records the code of the finding that suggests it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lintFiles } from '../../../../definitions/package/report/lint.ts';
import { inbound } from '../../../core/instance.ts';
import { callsOf, filesOf, instanceOf, modelOf } from '../../flows/flow-package.ts';

export const remediedCodes = new Set();

const edited = (text, [from, to, ...rest]) =>
  from === undefined ? text : edited(text.replace(from, to), rest);

/**
 * @param edit has a text to replace in all files and its replacement, and may go on with further such pairs.
 * @param isRight gets an instance and the model of the mended package.
 */
export function remedy(advice, files, edit, isRight, lintOptions = {}) {
  const [from, to] = edit;
  const lint = (texts) => lintFiles(filesOf(texts), lintOptions);
  const findings = lint(files);
  const finding = findings.find(({ message }) => message.includes(advice));
  remediedCodes.add(finding?.code);
  test(`after "${advice}" with ${to || `no ${from}`}, the finding is gone and the process is right`, () => {
    assert.ok(finding, findings.map(({ message }) => message).join('\n'));
    const mend = (text) => (Array.isArray(text) ? text.map(mend).filter(Boolean) : edited(text, edit));
    const mended = Object.fromEntries(Object.entries(files).map(([path, text]) => [path, mend(text)]));
    assert.deepEqual(lint(mended), []);
    isRight(instanceOf(mended), modelOf(mended));
  });
}

export const flow = (steps, more = {}) => ({ 'flows/p.yaml': `steps: [${steps}]`, ...more });
export const IN = { channels: ['{ name: in, transport: http }'] };
export const LATER = { channels: [...IN.channels, '{ name: later, transport: http }'] };
export const KEY = ', alias: { id: { expression: =o.id, message: =payload.id } }';

export const start = (instance, variables = {}) => instance.start({ variables });
export const receive = (instance, payload = { id: 'A' }) =>
  instance.start({ at: 'start', message: inbound(payload) });
export const calls = (run, expected) => (instance) =>
  assert.deepEqual(callsOf(run(instance)), expected.split(' '));
export const sends = (run, body) => (instance) => assert.deepEqual(run(instance).sends.at(-1).body, body);
