/** A setting is declared by its row alone. Lint refuses a second default, because no field of `Settings` is optional. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { settingRows } from '../../config/schema.ts';

it('every row has a field of its own', () => {
  const paths = Object.values(settingRows).map(({ field }) => `${field}.`);
  for (const path of paths)
    assert.deepEqual(
      paths.filter((other) => other.startsWith(path)),
      [path],
    );
});
