import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codeRegistry } from '../../server/api/errors/code-registry.ts';
import { LIMITS_PAGE } from '../../tools/docs/limits-page.ts';

test('every code on the page of limits exists, and has the status that the page gives it', () => {
  for (const [, status, code] of LIMITS_PAGE.matchAll(/(?:(\d{3}) )?`(SUTRA\.[\w.]+)`/g)) {
    assert.ok(codeRegistry.has(code), code);
    if (status !== undefined) assert.equal(codeRegistry.get(code).httpStatus, Number(status), code);
  }
});
