import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Connection } from '../../../../server/api/http/connection.ts';

test('a connection is idle anew after anything was read, and after its last answer', () => {
  const link = new Connection<string>();
  const looks = (...bytesRead: number[]): number[] => bytesRead.map((bytes) => link.countIdle(bytes));
  assert.deepEqual(looks(0, 0, 0, 9, 9), [0, 1, 2, 0, 1]);
  link.open.push('fetch');
  assert.deepEqual(looks(20, 20, 20), [0, 0, 0]);
  link.remove('fetch');
  assert.deepEqual(looks(20, 20), [0, 1]);
});
