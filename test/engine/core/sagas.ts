/** Builds small sagas as flows. */
import assert from 'node:assert/strict';
import { compilePackage } from '../../../definitions/package/package.ts';

export const call = (id, input = { step: `="${id}"` }, more = {}) => ({ call: 'work', id, input, ...more });
export const undoAll = (id) => ({ compensate: 'all', id });

/** The steps are undone if the call `ship` after them throws an error. */
export const saga = (...steps) => ({
  id: 'saga',
  try: [...steps, call('ship')],
  'on-error': { steps: [undoAll('undo')] },
});

export function sagaFiles(steps, version = 1) {
  return {
    'package.yaml': `labels: { tenant: test, module: main, version: '${version}' }`,
    'channels.yaml': 'channels: [{ name: work, transport: pull }]',
    'flows/order.yaml': JSON.stringify({ steps }),
  };
}

export function sagaProcess(steps) {
  const files = Object.entries(sagaFiles(steps));
  const { model, findings } = compilePackage(
    files.map(([path, text]) => ({ path, content: Buffer.from(text) })),
  );
  assert.ok(model, JSON.stringify(findings));
  return model.processes.get('order');
}
