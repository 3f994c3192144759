/** Declares the test of one remedy, and records the code of the finding that suggests it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { prepareXsd } from '../../../../../definitions/data/xsd/libxml.ts';
import { isProof } from '../../../../../definitions/model/intended.ts';
import { findingCodes } from '../../../../../definitions/package/report/finding-codes.ts';
import { lintFiles } from '../../../../../definitions/package/report/lint.ts';
import { inbound, Instance } from '../../../../engine/core/instance.ts';
import { callsOf, filesOf, harmlessFilesOf, modelOf } from '../../../notations/flows/flow-package.ts';

export const remediedCodes = new Set();

const edited = (text, [from, to, ...rest]) =>
  from === undefined ? text : edited(text.replace(from, to), rest);

function mend(files, edit) {
  const texts = Array.isArray(edit)
    ? Object.entries(files).map(([path, text]) => [
        path,
        Array.isArray(text) ? text.map((entry) => edited(entry, edit)).filter(Boolean) : edited(text, edit),
      ])
    : Object.entries({ ...files, ...edit });
  return Object.fromEntries(texts.filter(([, text]) => text !== null));
}

/**
 * @param advice is a part of the finding's message, or of its code's remedy.
 * @param edit has a text to replace in all files and its replacement, and may go on with further such pairs.
 *   Or it is an object with the files that change, and null for one that is removed.
 * @param isRight gets an instance and the model of the mended package.
 * @param options are those of lint. `afterwards` has the ones that the remedy changes, and `accepted` is the code of
 *   other advice that the author chooses with this remedy.
 */
export function remedy(advice, files, edit, isRight, { afterwards, accepted, ...options } = {}) {
  const change = Array.isArray(edit) ? edit[1] || `no ${edit[0]}` : Object.keys({ ...edit, ...afterwards });
  test(`after "${advice}" with ${change}, the finding is gone and the process is right`, async () => {
    await prepareXsd(filesOf(files));
    const findings = lintFiles(harmlessFilesOf(files), options);
    const finding = findings.find(({ code, message }) =>
      `${message}\n${findingCodes[code].remedy}`.includes(advice),
    );
    if (finding !== undefined && (finding.severity === 'warning' || isProof(finding)))
      remediedCodes.add(finding.code);
    assert.ok(finding, findings.map(({ message }) => message).join('\n'));
    const mended = mend(files, edit);
    const left = lintFiles(harmlessFilesOf(mended), { ...options, ...afterwards });
    assert.deepEqual(
      left.filter(({ code }) => ![accepted].flat().includes(code)).map(({ message }) => message),
      [],
    );
    const model = modelOf(mended);
    isRight(new Instance(model.processes.get('p'), { callable: [...model.processes.values()] }), model);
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
