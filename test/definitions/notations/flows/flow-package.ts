/** Small packages, from the texts of their files. The main flow is `p`, and every channel that a flow calls exists. */
import assert from 'node:assert/strict';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { lintFiles } from '../../../../definitions/package/report/lint.ts';
import { Instance } from '../../../engine/core/instance.ts';
import { file } from './program-steps.ts';

export const PACKAGE = "labels: { tenant: acme, module: m, version: '1' }\n";
export const LENIENT = { 'package.yaml': `${PACKAGE}strict-conditions: false\n` };

/** `channels` lists further entries of channels.yaml. The other channels get `keys`. */
export function filesOf({ channels = [], ...texts }, keys = '') {
  const calls = Object.values(texts).flatMap((text) => [...text.matchAll(/(?:call: |"channel:)([\w-]+)/g)]);
  const called = [...new Set(calls.map(([, name]) => name))]
    .filter((name) => !channels.some((entry) => entry.includes(`name: ${name},`)))
    .map((name) => `{ name: ${name}, transport: pull${keys} }`);
  const entries = [...called, ...channels];
  const all = {
    'package.yaml': PACKAGE,
    ...(entries.length > 0 && { 'channels.yaml': `channels: [${entries.join(', ')}]` }),
    ...texts,
  };
  return Object.entries(all).map(([path, text]) => file(text, path));
}

/** With these files, lint does not ask for the effects of the channels that a test leaves out. */
export const harmlessFilesOf = (texts) => filesOf(texts, ', task: { effect: harmless }');

export const lint = (texts) => lintFiles(harmlessFilesOf(texts));

export function modelOf(texts) {
  const { model, findings } = compilePackage(filesOf(texts));
  assert.ok(model, JSON.stringify(findings));
  return model;
}

export function instanceOf(texts) {
  const model = modelOf(texts);
  return new Instance(model.processes.get('p'), { callable: [...model.processes.values()] });
}

export const callsOf = (instance) => instance.sends.map(({ channel }) => channel);
