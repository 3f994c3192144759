import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  addToRecord,
  compareWithRecord,
  currentEntries,
  RECORD_DIR,
} from '../../../tools/docs/public-record.ts';

test('the build has every recorded route, code and metric, and no other', async () => {
  assert.deepEqual(compareWithRecord(RECORD_DIR, await currentEntries()), []);
});

test('canary: a lost entry and a new one are reported, and an update forgets nothing that was released', (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'sutra-record-'));
  t.after(() => rmSync(dir, { recursive: true }));
  writeFileSync(join(dir, '0.1.0.txt'), 'code A 400\ncode B 404\n');
  writeFileSync(join(dir, 'unreleased.txt'), 'code C 409\n');
  const entries = ['code A 400', 'code B 410'];
  const lost = [
    '"code B 404" is gone, but test/system/public/0.1.0.txt promises it to users: restore it',
    '"code C 409" is gone. No release had it: if that is intended, run `npm run docs`',
  ];
  assert.deepEqual(compareWithRecord(dir, entries), [
    ...lost,
    '"code B 410" is new and not recorded: run `npm run docs`',
  ]);

  addToRecord(dir, entries);
  assert.deepEqual(compareWithRecord(dir, entries), [lost[0]]);
  assert.equal(readFileSync(join(dir, 'unreleased.txt'), 'utf8'), 'code B 410\n');
});
