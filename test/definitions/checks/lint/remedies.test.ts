/** Each remedy that lint suggests is applied: the finding goes, and the process then does what its author meant. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isProof } from '../../../../definitions/model/intended.ts';
import { findingCodes } from '../../../../definitions/package/report/finding-codes.ts';
import { readSources } from '../../../arch/source-files.ts';
import './remedies/bpmn.ts';
import './remedies/called-flows.ts';
import './remedies/changes.ts';
import './remedies/channels.ts';
import './remedies/expressions.ts';
import './remedies/flows.ts';
import './remedies/names.ts';
import './remedies/omissions.ts';
import './remedies/packages.ts';
import './remedies/paths.ts';
import './remedies/tables.ts';
import './remedies/vendors.ts';
import { remediedCodes } from './remedies/remedy.ts';

/** Only `sutra convert` gives this warning. */
const NOT_OF_LINT = ['SUTRA.FLOWS.CONVERSION_NOTE'];

/** These errors become warnings in some places, by a computed severity that a search of the source cannot see. */
const SOMETIMES_WARNINGS = [
  'SUTRA.BPMN.ERROR_CATCH_DUPLICATE',
  'SUTRA.BPMN.TOO_MANY_FINDINGS',
  'SUTRA.DMN.TOO_MANY_FINDINGS',
  'SUTRA.FEEL.ARGUMENTS_INVALID',
  'SUTRA.FEEL.FUNCTION_UNKNOWN',
  'SUTRA.PACKAGE.FORM_INVALID',
];

const REPORTED_AS_WARNING =
  /(?:[wW]arn\w*\(|'warning',)\s*'(SUTRA[\w.]+)'|'(SUTRA[\w.]+)',\s*(?:severity: [^,]*)?'warning'/g;

/** A code is a warning if its row says so, or if the source reports it as one. */
function warningCodes() {
  const described = Object.entries(findingCodes)
    .filter(
      ([code, { meaning, remedy }]) =>
        isProof({ code }) || /\.LINT\.|warning|advice/i.test(code + meaning + remedy),
    )
    .map(([code]) => code);
  const reported = [...readSources()]
    .filter(([path]) => path.startsWith('definitions/'))
    .flatMap(([, text]) =>
      [...text.matchAll(REPORTED_AS_WARNING)].map(([, after, before]) => after ?? before),
    );
  return [...new Set([...described, ...reported, ...SOMETIMES_WARNINGS])];
}

// Tests run in their order, so this one sees the codes of all the others.
test('a remedy of every warning that lint can give is applied', () => {
  const expected = warningCodes().filter((code) => !NOT_OF_LINT.includes(code));
  assert.deepEqual(
    expected.filter((code) => !remediedCodes.has(code)),
    [],
  );
  // Otherwise the search for warnings misses some. Lint finds conflicts with an earlier version only with --against.
  assert.deepEqual(
    [...remediedCodes].filter((code) => !expected.includes(code) && !code.startsWith('SUTRA.CHANGE.')),
    [],
  );
});
