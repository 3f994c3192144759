/** Each remedy that lint suggests is applied: the finding goes, and the process then does what its author meant. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lintCodes } from '../../../definitions/checks/lint/codes.ts';
import './remedies/bpmn.ts';
import './remedies/called-flows.ts';
import './remedies/channels.ts';
import './remedies/flows.ts';
import './remedies/tables.ts';
import { remediedCodes } from './remedies/remedy.ts';

test('a remedy of every code of lint is applied', () => {
  assert.deepEqual(
    Object.keys(lintCodes).filter((code) => !remediedCodes.has(code)),
    [],
  );
});
