/** A finding that the last release lacks says from which edition it counts (`definitions/new-findings.ts`). */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { isAboutRunningSystem } from '../../base/operate/change-report.ts';
import { findingCodes } from '../../definitions/package/report/finding-codes.ts';
import { readCodeTables } from '../../tools/docs/code-tables.ts';
import { hasReleases, releases } from '../system/release/release-build.ts';

const NEXT_EDITION = releases.at(-1).edition + 1;

/** Only the rows of `findingCodes` are consulted, so a code that fails a strict deployment must be one of them. */
function unmarked(codes, rows, released) {
  return codes.filter((code) => !released.has(code) && rows[code]?.countsFrom !== NEXT_EDITION);
}

if (hasReleases)
  test(`the row of each finding that the last release lacks has countsFrom: ${NEXT_EDITION}`, async () => {
    const all = (await readCodeTables()).flatMap(({ rows }) => rows.map(([code]) => code));
    const codes = all.filter((code) => code in findingCodes || isAboutRunningSystem({ code }));
    assert.ok(codes.includes('SUTRA.LINT.DEAD_END') && codes.includes('SUTRA.DEPLOYMENT.SECRET_MISSING'));
    const page = readFileSync(join(releases.at(-1).dir, 'docs/reference/errors.md'), 'utf8');
    assert.deepEqual(unmarked(codes, findingCodes, new Set(page.match(/SUTRA(?:\.\w+)+/g))), []);
  });

test('canary: a new code is reported without the field, with a released edition, or outside the table', () => {
  const rows = {
    'SUTRA.LINT.DEAD_END': {},
    'SUTRA.LINT.MARKED': { countsFrom: NEXT_EDITION },
    'SUTRA.LINT.PLAIN': {},
    'SUTRA.LINT.EARLY': { countsFrom: NEXT_EDITION - 1 },
  };
  const codes = [...Object.keys(rows), 'SUTRA.DEPLOYMENT.ELSEWHERE'];
  assert.deepEqual(unmarked(codes, rows, new Set(['SUTRA.LINT.DEAD_END'])), [
    'SUTRA.LINT.PLAIN',
    'SUTRA.LINT.EARLY',
    'SUTRA.DEPLOYMENT.ELSEWHERE',
  ]);
});
